// What values are called where clients ask: TYPE, SCAN … TYPE, OBJECT ENCODING. Belongs to the
// loop.
#pragma once

#include <string_view>

#include "server/engine/command/command.h"
#include "storage/keyspace/entry.h"

namespace kvorum::server {

inline std::string_view type_name(storage::ValueType type) { return type_row(type).name; }

// What Redis would hold the value as: "int", "embstr", "listpack" … Whether a list or a set is a
// listpack is not stored: it follows from the contents and the options, as in a Redis that has just
// loaded the key.
std::string_view encoding_name(const CommandContext& context, const storage::Entry& entry);
// Whether it is a set that is no intset, and small enough for a listpack.
bool is_listpack_set(const CommandContext& context, const storage::Entry& entry);

// What OBJECT REFCOUNT answers: Redis shares small integers and shows a very large count for them.
int64_t reference_count(const storage::Entry& entry);

}  // namespace kvorum::server
