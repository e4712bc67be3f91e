// Helpers for INCR and related commands. Belongs to the loop.
#pragma once

#include <string_view>

#include "server/engine/command/command.h"
#include "storage/keyspace/entry.h"
#include "storage/values/collection_event.h"

namespace kvorum::server {

// Stores `text` at the command's key, keeps the expiry, and sends the keyspace event. `entry`: the
// key's old entry, or null.
void store_number(CommandContext& context, const storage::Entry* entry, std::string_view text,
                  storage::CollectionEvent event);
// Increments an integer in a database that several regions write: logs the amount, not the sum.
void add_to_shared_number(CommandContext& context, const storage::Entry* entry, int64_t amount);

}  // namespace kvorum::server
