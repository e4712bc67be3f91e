// What a session has queued since MULTI. The commands are in commands/transaction/.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "resp/parser.h"

namespace kvorum::server {

struct Command;

// What MULTI may queue: a record holds the whole transaction.
inline constexpr size_t kMaxTransactionBytes = size_t{1} << 30;
// The limit on commands plus arguments, as one message carries them all to the leader.
inline constexpr size_t kMaxTransactionFields = 16'000'000;

// A command queued by MULTI: its arguments, owned.
struct QueuedCommand {
  const Command* command = nullptr;
  std::vector<std::string> arguments;
};

struct Multi {
  // Queues a copy of the command. Past a limit it drops the queue and returns the error.
  [[nodiscard]] std::string_view add(const Command& command, resp::Arguments arguments);
  // After EXEC or DISCARD.
  void end();

  bool open = false;
  bool broken = false;  // a command failed to queue: EXEC answers EXECABORT
  std::vector<QueuedCommand> queued;
  size_t bytes = 0, fields = 0;  // a field: a command or an argument
};

}  // namespace kvorum::server
