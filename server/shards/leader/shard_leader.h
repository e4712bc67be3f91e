// What only the leader of a shard does: it exchanges statuses, answers offers, and runs SHARD
// CREATE and SHARD ADD. It is made anew when leadership changes or a record is undone. Belongs to
// the loop.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "server/engine/log/log_fence.h"
#include "server/shards/leader/enrolment.h"
#include "server/shards/leader/message_relay.h"

namespace kvorum::server {

// They outlast a ShardLeader.
struct ShardCounters {
  uint64_t revision = 0;
  uint64_t dropped_messages = 0;
  uint64_t would_refuse = 0;  // commands of the only shard that several would not run
};

[[nodiscard]] shard_link::Figures shard_figures_of(const storage::Keyspace& keyspace);

class ShardLeader {
 public:
  ShardLeader(const ShardContext& context, ShardState& state, const LeaderConnections& connections,
              ShardCounters& counters);

  [[nodiscard]] bool is_current() const { return fence_.holds(); }
  void tick();
  [[nodiscard]] const std::vector<std::string>& addresses_to_dial() const { return addresses_; }
  // REQUIRES: !enrols().
  void enrol(EnrolmentRequest request);
  [[nodiscard]] bool enrols() const { return enrolment_ != nullptr; }
  // For an operator. REQUIRES: there is no link to this shard of the map.
  [[nodiscard]] std::string why_no_link(const storage::Shard& shard) const;

  ShardLinks& links() { return links_; }
  MessageRelay& relay() { return relay_; }

  // --- See LeaderConnections::Events. They make no record, as they may run inside REPLCONF.
  void received(LinkChannel& channel, std::string_view bytes);
  [[nodiscard]] bool wanted(std::string_view name) const;
  void node_answered(const std::string& address, std::string_view name, std::string_view leader);

 private:
  void handle_status_and_offer(ShardLink& from);
  void tell_status();
  void choose_addresses();

  const ShardContext& context_;
  const ShardState& state_;
  const LeaderConnections& connections_;
  const LogFence fence_;
  MapKeeper keeper_;
  ShardLinks links_;
  MessageRelay relay_;
  std::unique_ptr<Enrolment> enrolment_;
  std::vector<std::string> addresses_;
  uint64_t addresses_of_ = 0;  // ShardState::changes()
  shard_link::Figures figures_;
  int64_t figures_due_us_ = 0;
};

}  // namespace kvorum::server
