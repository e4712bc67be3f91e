// The wait of a session whose command blocks (waiting_sessions.h).
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "server/engine/session/output_queue.h"
#include "storage/values/stream_id.h"
#include "storage/values/value_type.h"

namespace kvorum::server {

class Session;
struct Command;

// What a blocked session waits for, and what to answer when it gives up.
struct Blocked {
  int64_t since_us = 0;     // monotonic; set by WaitingSessions::block
  int64_t came_us = 0;      // since_us, or earlier if the wait began at a previous leader
  uint64_t number = 0;      // unique, and growing; set with since_us if it waits for keys
  int64_t deadline_us = 0;  // 0: for ever
  bool unblockable = true;  // CLIENT UNBLOCK may end it
  // Called after every commit and at every tick. True: the wait is over, and this has written the
  // reply or set `elsewhere`.
  std::function<bool(Session&)> try_finish;
  // The command's arguments, set if it has to be forwarded to a new leader.
  std::vector<std::string> elsewhere;
  // Set by try_finish if its reply is that of a write, and has to wait further.
  std::optional<Gate> gate;
  // The gate that a reply would have got at once (late_read.h). A wait for keys has it
  // only until WaitingSessions::confirm() finds it open.
  std::optional<Gate> read_gate;
  // Set for a late read, which is counted when it ends: how long its handler has run.
  std::optional<int64_t> handler_us;
  // Writes the reply of a wait that timed out.
  std::function<void(Session&)> on_timeout;

  // In place of try_finish: the command is run again when one of these keys holds a value of the
  // type (key_waiters.h).
  std::vector<std::pair<int, std::string>> keys;
  storage::ValueType type = storage::ValueType::kString;
  // XREADGROUP: only when this group has a new entry, or when the stream or the group goes.
  std::optional<std::string> group;
  // With CLAIM: also when one of the group's pending entries has been idle for so long.
  std::optional<uint64_t> claim_idle_ms;
  // XREAD: only when a stream has an entry after its ID here. One for each key.
  std::vector<storage::StreamId> after;
  // If set: called after records were undone, to correct arguments that came from them.
  std::function<void(Blocked&)> on_undo;
  // If set: corrects the arguments before they go to the next leader. False: it cannot yet.
  std::function<bool(std::vector<std::string>&)> before_forwarding;
  const Command* command = nullptr;
  std::vector<std::string> arguments;
  size_t bytes = 0;  // about what the arguments and the wait for the keys take
};

}  // namespace kvorum::server
