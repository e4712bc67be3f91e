// Which hash slot a command is for, and what no deployment of several shards can run. Pure.
#pragma once

#include <cstddef>
#include <optional>

#include "server/engine/command/refusal.h"
#include "server/engine/dispatch/request_ids.h"
#include "server/engine/session/session.h"

namespace kvorum::server {

struct SlotOfCall {
  std::optional<size_t> slot;  // nullopt: it names no key, and any shard can run it
  Refusal refusal;
};

// True if slot_of_call() would only hash the first argument, as for most commands.
inline bool has_one_plain_key(const Session& session, const Command& command) {
  return command.keys.last == 1 && session.database == 0 &&
         !(command.flags & (command_flag::kMovableKeys | command_flag::kOtherDatabase));
}

// For EXEC: of all queued commands.
[[nodiscard]] SlotOfCall slot_of_call(const CommandLookup& commands, const Session& session,
                                      const Invocation& call);

}  // namespace kvorum::server
