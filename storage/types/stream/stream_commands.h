// Generates the commands that recreate a stream, or a change to one, in Redis 7.0 and later. Redis
// 8 features need scripts (ChangeSink::is_server). Without scripts, idempotent IDs are left out,
// an entry released by XNACK goes to a consumer with an empty name, and a large trim keeps its
// DELREF.
#pragma once

#include <string_view>

#include "base/steps.h"
#include "storage/changes/command_builder.h"
#include "storage/disk/byte_range.h"
#include "storage/keyspace/effect.h"

namespace kvorum::storage {

// For a key that does not exist. Rows from a file have to be in the order of their names, as in a
// snapshot. REQUIRES: are_stream_rows(), if they are in memory.
base::Steps add_whole_stream(std::string_view key, ByteRange rows, CommandBuilder& out);
// REQUIRES: is_stream_change(effect.value).
void add_stream_change(const Effect& effect, CommandBuilder& out);

}  // namespace kvorum::storage
