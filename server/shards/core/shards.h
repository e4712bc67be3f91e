// How shards plug into the engine: the check of each command, and a ShardLeader while this node
// leads. docs/internals/shard-protocol.md has the invariants. Belongs to the loop.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "server/shards/leader/shard_leader.h"

namespace kvorum::server {

class Shards final : public ShardInterface {
 public:
  explicit Shards(ShardContext context);

  ShardState& state() { return state_; }
  [[nodiscard]] const ShardCounters& counters() const { return counters_; }
  [[nodiscard]] uint64_t now_s() const { return context_.now_s(); }
  LeaderConnections& connections() { return *connections_; }
  // Null unless this node leads.
  ShardLeader* leader();
  // `stored`, or its link's newer description if a full disk keeps the map from being updated.
  [[nodiscard]] const storage::Shard& newest(const storage::Shard& stored) const;

  bool is_misplaced(const Session& session, const Command& command, resp::Arguments arguments,
                    Refusal& refusal) const override;
  Refusal guard(const Session& session, const Command& command, resp::Arguments arguments) override;
  void pass_on(std::string_view channel, std::string_view message, const MessageId& id,
               storage::Lsn gate) override;
  std::shared_ptr<GatheredParts> gather(const Session& session, resp::Arguments arguments) override;
  bool change_everywhere(const Session& session, resp::Arguments arguments,
                         std::function<void(std::string)> done) override;

  void keyspace_changed() override { state_.refresh(); }
  void options_changed() override { state_.refresh(); }
  bool tick() override;
  bool tick_wanted() const override;
  void end_turn() override;
  bool may_stop(StopStage stage) override {
    return !context_.status.delays_leaving || stage == StopStage::kNow;
  }
  void session_closed(Session& session) override { connections_->session_closed(session); }

 private:
  LeaderConnections::Events connection_events();
  bool check_all_keys(const Session& session, const Command& command, resp::Arguments arguments,
                      Refusal& refusal) const;
  void report_alarms();
  void tell_clients();
  void dismiss_former_leader();
  void update_holds();

  const ShardContext context_;
  ShardState state_{context_};
  ShardCounters counters_;
  std::optional<UnconfirmedMessages> kept_messages_;  // from one ShardLeader for the next
  const std::unique_ptr<LeaderConnections> connections_;
  std::unique_ptr<ShardLeader> leader_;
  std::unique_ptr<ShardLeader> former_;  // until the end of this turn
  std::string name_;                     // on links; empty until the cluster has started
  bool has_unsent_messages_ = false, sends_away_ = false;
  bool reported_stop_ = false, reported_no_secret_ = false;
  // ShardState::changes() and ShardStatus::spreads_move at the last tell_clients().
  std::pair<uint64_t, bool> told_;
  storage::SlotSet untold_slots_;  // have left, and may still have subscribers
};

}  // namespace kvorum::server
