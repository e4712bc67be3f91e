// What the engine and the cluster know of scripts. server/commands/scripting/ implements it.
// Belongs to the loop.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "server/engine/command/command.h"
#include "server/engine/command/refusal.h"

namespace kvorum::server {

inline constexpr std::string_view kNoSuchScript = "NOSCRIPT No matching script. Please use EVAL.";
inline constexpr FixedRefusal kBusyWithScript = {
    RefusalKind::kBusy,
    "Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE."};
inline constexpr FixedRefusal kBusyWithFunction = {
    RefusalKind::kBusy,
    "Redis is busy running a script. You can only call FUNCTION KILL or SHUTDOWN NOSAVE."};

class ScriptInterface {
 public:
  virtual ~ScriptInterface() = default;

  // Called when a command with the flag kScript arrives, wherever it will run. `script` is its
  // first argument; if that is a body, it is cached. True: the script has the flag no-writes.
  // The time limits count from the last call, so the scripts of a transaction share them.
  virtual bool prepare(const Command& command, std::string_view script) = 0;
  virtual bool knows(std::string_view sha) = 0;
  virtual std::string sha_of(std::string_view body) const = 0;

  // --- After long scripts (script_pace.h).
  virtual void tick() = 0;
  virtual bool delays_scripts() const = 0;
  virtual bool delays_waiters() const = 0;

  // --- For forwarding.
  struct Cached {
    std::string_view body;
    uint64_t serial;   // new each time that a script enters the cache
    uint64_t flushes;  // how many SCRIPT FLUSHes came before it
  };
  // A script that EVAL has cached only here, so the leader may lack it. Logged scripts are left
  // out: sending one again would undo a SCRIPT FLUSH.
  virtual std::optional<Cached> find_unlogged(std::string_view sha) = 0;
  // How many SCRIPT FLUSHes this node has applied.
  virtual uint64_t logged_flushes() const = 0;
  // Called when this node forwards a SCRIPT FLUSH to the leader.
  virtual void flush_forwarded() = 0;

  // --- REQUIRES: a script is running.
  virtual FixedRefusal busy_error() const = 0;
  virtual void kill() = 0;
};

}  // namespace kvorum::server
