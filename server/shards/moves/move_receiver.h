// Decides at the leader which sender may copy to this shard, one at a time. Belongs to the loop.
#pragma once

#include <cstdint>
#include <memory>

#include "server/shards/moves/incoming_copy.h"

namespace kvorum::server {

class MoveReceiver {
 public:
  explicit MoveReceiver(LeaderParts parts) : parts_(parts) {}

  void step();
  void receive(ShardLink& from, const shard_link::MoveBegin& begin) const;
  // Null unless an attempt is under way.
  [[nodiscard]] IncomingCopy* copy() const { return copy_.get(); }

 private:
  // False: the sender has to wait.
  bool answer(const ShardLink& from, uint64_t attempt);

  const LeaderParts parts_;
  std::unique_ptr<IncomingCopy> copy_;
};

}  // namespace kvorum::server
