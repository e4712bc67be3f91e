// What a session has to do with regions (docs/operate/regions.md).
#pragma once

#include <cstdint>
#include <optional>

namespace kvorum::server {

struct RegionSession {
  // CLIENT REGIONS, encoded as replication::WriteQuorum::setting(); nullopt: the option holds.
  std::optional<uint16_t> read_quorum, write_quorum;
  // The round of questions to the other regions that its next command waits for; 0: none.
  uint64_t round = 0;
  int64_t asked_us = 0;  // TurnClock::patience_us()
  // ConnectionFacts::inputs when it began to wait, and when a round was last completed for it. One
  // round serves all commands that had come before it began.
  uint64_t asked_inputs = 0, answered_inputs = 0;
  // It is the leader of another region, and has proven the secret.
  bool is_link = false;
};

}  // namespace kvorum::server
