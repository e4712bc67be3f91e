// Reads the stored region state from a keyspace, at a leader or a follower. Belongs to the loop.
#pragma once

#include <string_view>

#include "base/text.h"
#include "storage/keyspace/system_string.h"
#include "storage/regions/region_state.h"

namespace kvorum::server {

// See RegionStatus::common_version.
[[nodiscard]] inline uint32_t stored_common_version(const storage::Keyspace& keyspace) {
  return base::parse_integer<uint32_t>(system_string(keyspace, storage::kRegionVersionKey))
      .value_or(0);
}

// The next two functions return an empty value if nothing is stored yet.
[[nodiscard]] inline storage::RegionProgress stored_progress(const storage::Keyspace& keyspace) {
  return storage::decode_region_progress(system_string(keyspace, storage::kRegionProgressKey))
      .value_or(storage::RegionProgress());
}
[[nodiscard]] inline storage::RegionMark stored_mark(const storage::Keyspace& keyspace) {
  return storage::decode_region_mark(system_string(keyspace, storage::kRegionMarkKey))
      .value_or(storage::RegionMark());
}

}  // namespace kvorum::server
