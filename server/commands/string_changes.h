// Changes of strings that log only what differs: what a small change of a large value costs does
// not depend on the value. For strings, bitmaps and HyperLogLogs. Belongs to the loop.
#pragma once

#include <cstdint>
#include <string_view>

#include "server/engine/command/command.h"
#include "storage/keyspace/entry.h"
#include "storage/values/collection_event.h"

namespace kvorum::server {

// Writes the bytes at the offset, zeros before them where the string is shorter. The string grows
// if it has to and never shrinks; without a key there is a new one. Returns its new length.
// `old_length`: 0 without a key. `event`, here and below: what the other nodes announce.
uint64_t splice_string(CommandContext& context, std::string_view key, uint64_t old_length,
                       uint64_t offset, std::string_view bytes, storage::CollectionEvent event);

// Makes `value` of the string that the key holds (`entry`; null: nothing), whose expiry stays.
// REQUIRES: `value` is no part of the entry.
void change_string(CommandContext& context, std::string_view key, const storage::Entry* entry,
                   std::string_view value, storage::CollectionEvent event);

// Reports such a change at this node. `created`: there was no key before.
void notify_string(CommandContext& context, std::string_view key, bool created,
                   storage::CollectionEvent event);

// These two also report what they do. REQUIRES: the key exists; it may have any type.
void delete_key(CommandContext& context, std::string_view key);
// 0 removes the expiry.
void change_key_expiry(CommandContext& context, std::string_view key, storage::ExpiryMs expiry_ms);

}  // namespace kvorum::server
