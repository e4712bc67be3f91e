#include "server/engine/dispatch/oversized_keys.h"

#include <cstddef>
#include <cstdint>

#include "server/engine/command/key_places.h"
#include "server/engine/keys/eviction.h"
#include "server/engine/node.h"

namespace kvorum::server {

[[gnu::noinline]] void refuse_oversized_keys(CommandContext& context) {
  if (!(context.command.flags & command_flag::kDenyOom)) return;
  const Eviction& eviction = context.node.eviction();
  const uint64_t limit = eviction.limit_bytes();
  if (limit == 0 || !context.keys.basis().changed || context.node.clock().replays()) return;
  if (eviction.used_bytes() <= limit) return;
  const auto fits = [&](size_t index) {
    const storage::Entry* entry =
        context.keys.keyspace().find(context.session.database, context.arguments[index]);
    return entry == nullptr || !eviction.is_too_large(*entry);
  };
  const Command& command = context.command;
  for (const KeySpec& spec : key_specs(command.keys)) {
    if (!for_each_key_place(command.name, command.keys, spec, context.arguments, fits))
      return context.keys.refuse("OOM the value would be larger than 'maxmemory'.");
  }
}

}  // namespace kvorum::server
