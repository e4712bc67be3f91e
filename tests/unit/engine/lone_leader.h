// The least cluster that the engine needs: this node leads alone from the start, and a record is
// committed when it is on its disk.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/engine/interfaces/cluster_interface.h"
#include "server/engine/log/disk_writer.h"
#include "server/engine/node.h"
#include "server/engine/persistence/cluster_storage.h"
#include "server/engine/persistence/loader.h"

namespace kvorum::server {

class LoneLeader final : public ClusterInterface, private ClusterStorage, private ForwardedClients {
 public:
  explicit LoneLeader(Node& node) : node_(node) {}

  // What happens to commands while another node leads.
  static inline Placement placement = {};

  ForwardedClients& forwarded() override { return *this; }
  ClusterStorage& storage() override { return *this; }
  std::string why_not_serving() const override { return "LOADING"; }
  Placement place(Session&, const Command&, resp::Arguments) override { return placement; }
  void wait_elsewhere(Session&, Blocked, bool) override {}
  void unblock(Session&, bool) override {}
  bool needs_leader(int, const Command&, resp::Arguments) override { return false; }
  void unwatch(Session&) override {}
  void hold_reply(Session&) override {}
  void note_transaction(const Session&) override {}
  void keep(Session&, const Command&, resp::Arguments) override {}
  void repeat(Session&) override {}
  uint64_t applying_command(storage::RecordSource) override { return 0; }
  bool hold_push(Session&, std::string_view) override { return false; }
  void for_each_remote_session(absl::FunctionRef<void(Session&)>) override {}

  bool fan_out(Session&, std::string_view, std::string_view, storage::Position, uint32_t) override {
    return true;
  }
  bool messages_backed_up() const override { return false; }
  bool has_other_nodes() const override { return false; }

  size_t reachable_voters() const override { return 1; }
  bool lease_covers(int64_t) const override { return true; }
  int64_t confirm_leadership(int64_t) override { return INT64_MIN; }
  GateView gate_view() const override { return {.commit = node_.log().commit().lsn}; }
  std::optional<bool> committed(storage::Position) const override { return false; }
  storage::Lsn newest_answered() const override { return node_.log().commit().lsn; }
  bool offers_cut_records() const override { return false; }
  std::optional<storage::Term> term_at(storage::Lsn) const override { return std::nullopt; }

  void log_persisted(storage::Position durable, const storage::HardState&) override {
    if (durable > node_.log().commit()) node_.log().commit_to(durable);
    node_.open_gates();
    end_turn();
  }
  bool log_tail_lost(storage::Position) override { return true; }
  void digest_reached(storage::Lsn, storage::Digest) override {}
  void command_applied(const storage::RecordView&) override {}
  void orphans_saved(const std::string&) override {}

  int64_t read_clocks(int64_t, int64_t wall_us) override { return wall_us; }
  void tick() override {}
  bool tick_wanted() const override { return false; }
  void end_turn() override {
    if (node_.log().started()) node_.log().disk().start_write();
  }
  void options_changed() override {}
  void session_closed(Session&) override {}
  bool may_stop(bool) override { return node_.log().idle(); }

 private:
  absl::Status admit(storage::DataDirectory&, std::function<void()> load) override {
    load();
    return absl::OkStatus();
  }
  bool has_peers() const override { return false; }
  void start(LoadedLog result, bool) override {
    storage::HardState state = result.log.hard_state;
    state.term = storage::Term{state.term.value() + 1};
    node_.log().disk().save_hard_state(state);
    node_.log().lead(state.term, static_cast<uint64_t>(node_.clock().now_ms()));
    node_.set_cluster_status(
        {.started = true, .only_voter = true, .voters = 1, .version = version()});
  }
  std::optional<SnapshotLabel> snapshot_label(bool) const override { return std::nullopt; }
  void log_replaced(const storage::SnapshotInfo&) override {}
  bool keyspace_differs() const override { return false; }
  bool keyspace_dropped() const override { return false; }
  bool has_writes_until(int64_t) override { return true; }
  uint32_t version() const override { return storage::newest_version(); }
  bool has_snapshot_turn(uint64_t) override { return true; }
  void announce_archive_hold(storage::Lsn, storage::Lsn) override {}
  bool hand_over_for_archive(storage::Lsn) override { return false; }
  std::optional<storage::Lsn> leaders_archive_hold() const override { return std::nullopt; }
  std::vector<storage::Lsn> follower_positions() const override { return {}; }
  Supplement backup_supplement() const override {
    return [](storage::FileSystem&, const std::string&) { return absl::OkStatus(); };
  }

  Node& node_;
};

}  // namespace kvorum::server
