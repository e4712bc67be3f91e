// What the commands that count share. Belongs to the loop.
#pragma once

#include <string_view>

#include "server/engine/session/command.h"
#include "storage/keyspace/entry.h"
#include "storage/values/collection_event.h"

namespace kvorum::server {

// Stores the text at the command's key, where `entry` (null: nothing) was, and reports it. The
// expiry stays.
void store_number(CommandContext& context, const storage::Entry* entry, std::string_view text,
                  storage::CollectionEvent event);
// The same for an integer in a shared database, where the amount is logged and not the sum.
void add_to_shared_number(CommandContext& context, const storage::Entry* entry, int64_t amount);

}  // namespace kvorum::server
