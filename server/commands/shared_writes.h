// Logs changes to a shared database (one that several regions write) where a plain effect would
// lose the command's intent, or where only other regions may be affected. Sends no keyspace events.
// See docs/internals/region-protocol.md, Changes. Belongs to the loop.
#pragma once

#include <cstdint>
#include <string_view>

#include "server/engine/command/command.h"
#include "storage/keyspace/shared_change.h"

namespace kvorum::server {

// Logs a change of a string, with `value` as its operand. REQUIRES: KeyAccess::shared().
void share_string_change(CommandContext& context, storage::ChangeKind kind, std::string_view key,
                         std::string_view value, storage::CollectionEvent event);
// Adds to a counter. REQUIRES: KeyAccess::shared().
void share_amount(CommandContext& context, std::string_view key, int64_t amount);

// The functions below do nothing unless the database is shared.
// For a command that deletes the key whatever it holds, and has not found it.
void share_delete_of_missing(CommandContext& context, std::string_view key);
// For a command that removes the expiry of a key that has none, or is missing.
void share_persist_without_expiry(CommandContext& context, std::string_view key);
// For a command that sets the expiry of a missing key. A time that is past deletes.
void share_expiry_of_missing(CommandContext& context, std::string_view key, int64_t time_ms);

}  // namespace kvorum::server
