// A standalone node whose disk a test can fill.
#pragma once

#include <cstdint>
#include <string>

#include "tests/unit/node/node_fixture.h"

namespace kvorum::server {

class DurabilityTest : public NodeFixture {
 protected:
  // More than the room by which the log's file has grown ahead.
  static std::string too_much() { return std::string(400'000, 'x'); }
  void make_space_for(uint64_t bytes) { host.disk.set_capacity(host.disk.used_bytes() + bytes); }
  // Lets time pass until the node has tried the disk again.
  void probe() {
    advance_ms(1100);
    node->tick();
    settle();
  }
  uint64_t last_lsn() { return node->log().last().lsn.value(); }
};

}  // namespace kvorum::server
