// Looks at all connections now and then: closes those that are idle or use too much memory, and
// frees unused buffers. Belongs to the loop.
#pragma once

#include <cstdint>

namespace kvorum::server {

class Node;

class ClientUpkeep {
 public:
  // True once a second, when it has looked for idle clients.
  bool tick(Node& node, int64_t now_us);
  // Near memory-limit, whatever grows takes its room from buffers, cursors and clients at once.
  static void end_turn(Node& node);

 private:
  int64_t last_idle_check_us_ = 0, last_memory_check_us_ = 0;
};

}  // namespace kvorum::server
