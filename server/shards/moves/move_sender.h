// Works through the map's queue of moves at the leader: it begins each attempt, and logs how that
// has ended. Belongs to the loop.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "server/shards/moves/outgoing_copy.h"

namespace kvorum::server {

class MoveSender {
 public:
  explicit MoveSender(LeaderParts parts) : parts_(parts) {}

  void step();
  // Null unless an attempt is under way.
  [[nodiscard]] OutgoingCopy* copy() const { return copy_.get(); }

 private:
  void begin(const storage::ShardMap& map, const storage::Move& move);
  void release(const storage::ShardMap& receiver);
  void end_failed_attempt(const storage::MoveFailure& failure);

  const LeaderParts parts_;
  const TaskContext& task_ = parts_.context.task;
  std::unique_ptr<OutgoingCopy> copy_;
  // Of the newest attempt, if this leader has made it.
  std::optional<storage::MoveFailure> failure_;
  int64_t queued_since_us_ = task_.clock.patience_us();
};

}  // namespace kvorum::server
