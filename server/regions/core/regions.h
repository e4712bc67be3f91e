// Plugs regions into the engine. Every node reads the table of regions from the keyspace; the
// leader also keeps a RegionLeader and delegates to it. Belongs to the loop.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "server/engine/node.h"
#include "server/links/leader_connections.h"
#include "server/regions/core/loss_check.h"
#include "server/regions/core/region_leader.h"
#include "server/regions/core/region_refusals.h"

namespace kvorum::server {

class Regions final : public RegionInterface {
 public:
  explicit Regions(Node& node);
  ~Regions() override;

  // Null: this cluster is not a region.
  [[nodiscard]] const storage::RegionTable* table() const { return table_ ? &*table_ : nullptr; }
  // True if a region's data was restored into another cluster, or the region's backlog is lost.
  [[nodiscard]] bool restored() const { return restored_; }
  [[nodiscard]] const RegionRefusals& refusals() const { return refusals_; }
  // Null unless this node leads a region that serves or joins. Valid until the turn ends.
  RegionLeader* leader();
  [[nodiscard]] const RegionAlarms& alarms() const { return alarms_; }
  LeaderConnections& connections() { return *connections_; }
  // True from the last region's REGION LEAVE until REGION JOIN, REGION CREATE or a CONFIG SET of
  // region-join.
  [[nodiscard]] bool has_left() const;
  // Why region-join cannot take effect; empty: it can, or the option is not set or ignored.
  [[nodiscard]] std::string obstacle_to_joining() const;
  // The error for the session's commands on keys while this cluster is not a region; empty: none.
  [[nodiscard]] std::string refusal_without_table(const RegionSession& session) const;

  // These three add to the open record, or open one. REQUIRES: this node leads.
  // The cluster becomes the first region.
  void create();
  // The region becomes an ordinary cluster again, and keeps its data.
  void leave();
  // Lets region-join take effect again after leave().
  void allow_joining();

  // Call it when a client has set region-join at this node. Unlike a value that was left in a file,
  // that asks for a join. It enters the log when this node leads.
  void note_join_option_set() { asked_to_join_ = !node_.options().values().region_join.empty(); }

  Placement place(Session& session, const Command& command, resp::Arguments arguments) override;
  Refusal refusal(const Session& session, const Command& command,
                  resp::Arguments arguments) override;
  void extend_gate(const Session& session, bool writes, std::optional<Gate>& gate) override;
  [[nodiscard]] std::span<const storage::Lsn> confirmed() const override;
  bool change(const storage::Effect& effect) override;
  bool change_shared(storage::SharedChange change) override;
  void record_ends(bool sealed) override;
  int64_t judge_time(int64_t monotonic_us, int64_t own_us) override {
    return time_.judge(monotonic_us, own_us);
  }
  [[nodiscard]] bool gave_expiry(const storage::Entry& entry) const override {
    return time_.gave_expiry(entry);
  }
  void keyspace_changed() override { refresh(); }
  bool tick() override;
  [[nodiscard]] bool tick_wanted() const override;
  void end_turn() override;
  void session_closed(Session& session) override { connections_->session_closed(session); }

 private:
  [[nodiscard]] LeaderConnections::Events connection_events();
  [[nodiscard]] std::string other_members() const;
  [[nodiscard]] bool log_says_left() const;
  [[nodiscard]] bool leaves_for_good() const;
  [[nodiscard]] bool wants_to_join() const;
  void refresh();
  [[nodiscard]] bool speaks_for_region() const;
  [[nodiscard]] Refusal refusal_of_operator(const Session& session, const Command& command);
  [[nodiscard]] Placement place_without_table(const Session& session, const Command& command) const;
  [[nodiscard]] bool lacks_backlog() const;
  [[nodiscard]] Refusal refusal_of_any_write();
  [[nodiscard]] bool names_doubted_key(const Session& session, const Command& command,
                                       resp::Arguments arguments) const;
  bool change_at_home(const storage::Effect& effect);
  void check_size();

  Node& node_;
  RegionAlarms alarms_;
  RegionTime time_{node_.tasks(), [this] { node_.refresh_clock(); }};
  DiskReserve reserve_{node_.tasks(), node_.persistence()};
  std::unique_ptr<LeaderConnections> connections_;
  std::string table_bytes_, mark_bytes_;  // as the keyspace had them at the last refresh()
  std::optional<storage::RegionTable> table_;
  storage::Lsn floor_{0};
  RegionRefusals refusals_;
  bool restored_ = false;
  bool homes_moved_ = false;  // the table has changed since blocked commands were last checked
  bool directory_checked_ = false;
  uint64_t round_ = 0;
  LossCheck loss_{node_, [this] { return has_left(); }};
  bool asked_to_join_ = false;  // by CONFIG SET, since the table of regions last changed
  std::unique_ptr<RegionLeader> leader_;
};

// REQUIRES: the node was made with make_regions().
[[nodiscard]] inline Regions& regions_of(Node& node) {
  return static_cast<Regions&>(node.regions());
}

}  // namespace kvorum::server
