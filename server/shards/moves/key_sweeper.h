// Deletes the hidden keys that no move needs, in slices, at the leader. Belongs to the loop.
#pragma once

#include <cstdint>

#include "server/shards/moves/leader_parts.h"

namespace kvorum::server {

class KeySweeper {
 public:
  explicit KeySweeper(LeaderParts parts) : parts_(parts) {}

  // `incoming`: the copy that is under way, or null. True: it has more to do at once.
  bool tick(const storage::Arrival* incoming);

 private:
  const LeaderParts parts_;
  uint64_t cursor_ = 0;  // goes round the table
};

}  // namespace kvorum::server
