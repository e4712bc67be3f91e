// Deletes expired request ids, and expired keys that no command accesses. Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "storage/disk/types.h"

namespace kvorum::server {

class Node;

class ActiveExpiry {
 public:
  explicit ActiveExpiry(Node& node) : node_(node) {}

  // True: more has expired, and the next tick should come at once.
  bool tick();

 private:
  // The end of the last tick, if it has left expired keys.
  struct Behind {
    size_t expiring_keys = 0;
    int64_t stopwatch_us = 0;
  };
  // Records up to this stamp existed at that time.
  struct Checkpoint {
    storage::Hlc committed{0};
    int64_t monotonic_us = 0;
  };

  bool catch_up(const Behind& behind);
  void delete_old_request_ids();

  Node& node_;
  std::optional<Behind> behind_;
  std::optional<Checkpoint> checkpoint_;
};

}  // namespace kvorum::server
