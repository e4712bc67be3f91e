// A session's state for regions (docs/operate/regions.md).
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

namespace kvorum::server {

class Session;

// Whether the writes of a token have arrived. nullopt: not yet; empty: they have; else an error.
using TokenCheck = std::function<std::optional<std::string>(Session&)>;

struct RegionSession {
  // CLIENT REGIONS, encoded as replication::WriteQuorum::setting(); nullopt: the option holds.
  std::optional<uint16_t> read_quorum, write_quorum;
  // The round of read-quorum requests that the session's next command waits for; 0: none.
  uint64_t round = 0;
  int64_t asked_us = 0;  // TurnClock::patience_us()
  // ConnectionFacts::inputs at the request for the round that the session waits for, and for its
  // last completed one. A round serves all commands that arrived before it began.
  uint64_t asked_inputs = 0, answered_inputs = 0;
  // Set while the writes of another region's token are missing (awaited_token.h).
  TokenCheck awaited_token = nullptr;
};

}  // namespace kvorum::server
