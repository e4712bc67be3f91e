// One execution of a script or function, as the node sees it: which commands it may call, and for
// how long it may run. Knows no Lua. Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "server/commands/scripting/shebang.h"
#include "server/engine/command/command.h"

namespace kvorum::server {

inline constexpr std::string_view kScriptMemoryError =
    "ERR the script needs more memory than script-memory-limit";

// The time and memory that the scripts of one command or transaction have used together.
struct ScriptUsage {
  int64_t begin_us = 0;  // monotonic
  std::optional<int64_t> stopwatch_begin_us;
  int64_t served_ms = 0;  // when other clients were last served; 0: the node is not busy
  int64_t measured_ms = 0;
  uint64_t least_allocated = UINT64_MAX;
};

class ScriptRun {
 public:
  // `name`: the SHA-1, or the function's. Outlives this.
  ScriptRun(CommandContext& context, std::string_view name, ScriptFlags flags);
  ScriptRun(const ScriptRun&) = delete;
  ScriptRun& operator=(const ScriptRun&) = delete;
  ~ScriptRun();

  CommandContext& context() const { return context_; }
  std::string_view name() const { return name_; }
  bool is_function() const { return (context_.command.flags & command_flag::kScriptByName) != 0; }
  // The protocol of the replies that the script gets from its commands (redis.setresp).
  resp::Protocol protocol() const { return protocol_; }
  void set_protocol(resp::Protocol protocol) { protocol_ = protocol; }

  // The error if the script must not begin; empty: it may.
  [[nodiscard]] std::string_view refusal() const;
  // Between these two, the client's session is the script's.
  void begin();
  void end();

  // Null if there is no such command.
  [[nodiscard]] const Command* find(resp::Arguments arguments) const;
  // Whether the client's user has the right. A missing argument counts as an empty one.
  [[nodiscard]] bool allows(const Command& command, resp::Arguments arguments) const;
  // Executes a command and returns its reply, valid until the next call. Meaningless if stopped().
  [[nodiscard]] std::string_view call(resp::Arguments arguments);

  // To be called every millisecond or so: enforces the limits, and serves other clients once
  // the script is busy.
  [[nodiscard]] bool may_continue();
  [[nodiscard]] bool stopped() const;
  // It has stopped at a follower at a command that only the leader can answer.
  bool needs_leader() const { return needs_leader_; }
  int64_t elapsed_ms();  // in a transaction: since EXEC began

 private:
  std::string refusal_of(const Command* command, resp::Arguments arguments) const;
  std::string_view refusal_of_write(const Command& command) const;
  bool has_allocated_too_much(int64_t now_ms);
  bool exceeds_memory_limit();
  void become_busy();

  CommandContext& context_;
  const std::string_view name_;
  const ScriptFlags flags_;
  const bool read_only_;
  const int client_database_;
  ScriptUsage& usage_;
  size_t replies_begin_ = 0;  // in the session's output
  resp::Protocol protocol_ = resp::Protocol::kResp2;
  bool lacks_memory_;  // cleared by the first write, so that no script is refused half-way
  bool needs_leader_ = false;
  bool told_busy_ = false;  // the other nodes
};

}  // namespace kvorum::server
