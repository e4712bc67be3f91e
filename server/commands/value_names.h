// What values are called where clients ask: TYPE, SCAN … TYPE, OBJECT ENCODING. Pure functions.
#pragma once

#include <string_view>

#include "storage/keyspace/entry.h"

namespace kvorum::server {

inline std::string_view type_name(storage::ValueType type) {
  switch (type) {
    case storage::ValueType::kString:
      return "string";
    case storage::ValueType::kHash:
      return "hash";
    case storage::ValueType::kSet:
      return "set";
    case storage::ValueType::kList:
      return "list";
    case storage::ValueType::kSortedSet:
      return "zset";
    case storage::ValueType::kStream:
      return "stream";
  }
  return "unknown";
}

// What Redis would hold the value as: "int", "embstr", "listpack" …
std::string_view encoding_name(const storage::Entry& entry);

// What OBJECT REFCOUNT answers: Redis shares small integers and shows a very large count for them.
int64_t reference_count(const storage::Entry& entry);

}  // namespace kvorum::server
