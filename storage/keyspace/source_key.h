// The key of the system database that says which Redis or Valkey the cluster follows, and how far
// (docs/internals/wal-format.md).
#pragma once

#include <string_view>

#include "storage/keyspace/system_string.h"

namespace kvorum::storage {

inline constexpr std::string_view kSourceKey = "source";
// The first word of kSourceKey's value while the source's full copy is only partly loaded.
inline constexpr std::string_view kSourceIsLoading = "loading";
// The key for the server name and version in the copy, such as "Redis 7.0.15". Since version 13.
inline constexpr std::string_view kSourceServerKey = "source-server";
// The key for what of the source's search has not come along. Since version 17.
inline constexpr std::string_view kSourceSearchKey = "source-search";

// True while the keyspace has only a part of the source's copy.
inline bool loads_source(const Keyspace& keyspace) {
  return system_string(keyspace, kSourceKey).starts_with(kSourceIsLoading);
}

}  // namespace kvorum::storage
