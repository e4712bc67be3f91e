// The key of the system database that says which Redis or Valkey the cluster follows, and how far
// (docs/internals/wal-format.md).
#pragma once

#include <string_view>

#include "storage/keyspace/system_string.h"

namespace kvorum::storage {

inline constexpr std::string_view kSourceKey = "source";
// The first word of its value while the databases have only a part of the source's copy.
inline constexpr std::string_view kSourceIsLoading = "loading";
// Which server has made the copy, as that says: "Redis 7.0.15". Since version 13.
inline constexpr std::string_view kSourceServerKey = "source-server";

// True while the keyspace has only a part of the source's copy.
inline bool loads_source(const Keyspace& keyspace) {
  return system_string(keyspace, kSourceKey).starts_with(kSourceIsLoading);
}

}  // namespace kvorum::storage
