// What DUMP answers and RESTORE takes, in Redis's format, so that each of both servers takes what
// the other gave:
//
//   type (1) | value | format version (2, little-endian) | crc64 of everything before it (8)
//
// Pure functions, any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "storage/rdb/rdb_format.h"
#include "storage/rdb/rdb_value.h"
#include "storage/values/elements.h"
#include "storage/values/large_value.h"
#include "storage/values/type_table.h"
#include "storage/values/value_type.h"

namespace kvorum::storage {

[[nodiscard]] std::string dump_string(std::string_view text);
// REQUIRES: as append_collection_value.
[[nodiscard]] std::string dump_collection(ValueType type, const Elements& elements);
// For a type that is not built in. `value` is as in a snapshot.
[[nodiscard]] std::string dump_value(ValueType type, std::string_view value,
                                     RdbTarget target = RdbTarget::kRedis);
[[nodiscard]] std::string dump_value(ValueType type, const LargeValue& value,
                                     RdbTarget target = RdbTarget::kRedis);
// Whichever of these fits a key's Entry, which this layer cannot name.
template <typename KeyEntry>
[[nodiscard]] std::string dump_entry(const KeyEntry& entry, uint64_t hash_seed) {
  if (entry.type() == ValueType::kString) return dump_string(entry.string());
  if (!has_rows(entry.type())) return dump_value(entry.type(), entry.string());
  if (!is_built_in(entry.type())) return dump_value(entry.type(), entry.template as<LargeValue>());
  return dump_collection(entry.type(), entry.elements(hash_seed));
}
// Appends version and checksum to a type and its value.
void append_dump_footer(std::string& payload);

// kInvalidArgument: the checksum is wrong, or the version is not known. kDataLoss: the value is
// damaged, larger than `max_bytes`, or a collection without elements. kUnimplemented: it can only
// be had elsewhere.
[[nodiscard]] absl::Status load_dump(std::string_view payload, uint64_t max_bytes, RdbValue& value);

// The same for FUNCTION DUMP and FUNCTION RESTORE. In place of type and value there is a mark and
// the code for each library. `max_bytes` is for all of them together.
[[nodiscard]] std::string dump_libraries(const std::vector<std::string_view>& codes);
[[nodiscard]] absl::Status load_libraries(std::string_view payload, uint64_t max_bytes,
                                          std::vector<std::string>& codes);

}  // namespace kvorum::storage
