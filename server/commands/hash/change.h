// What HSET does, for other commands too. Belongs to the loop.
#pragma once

#include <cstdint>
#include <string_view>

#include "server/engine/command/command.h"
#include "storage/keyspace/entry.h"

namespace kvorum::server {

// `entry`: the key's hash, or null. `pairs`: fields and values; a field that is given twice gets
// the last value. Returns how many fields are new.
int64_t set_hash_fields(CommandContext& context, std::string_view key, const storage::Entry* entry,
                        resp::Arguments pairs);

}  // namespace kvorum::server
