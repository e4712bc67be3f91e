// Which keys a maxmemory-policy may evict. Slots move only to a shard that evicts no more of them
// than their sender's policy allows. Pure, any thread.
#pragma once

#include <cstdint>
#include <string_view>

namespace kvorum::storage {

enum class EvictionScope : uint8_t { kNoKeys, kExpiringKeys, kAllKeys };

[[nodiscard]] inline EvictionScope eviction_scope(std::string_view policy) {
  if (policy.starts_with("allkeys-")) return EvictionScope::kAllKeys;
  return policy.starts_with("volatile-") ? EvictionScope::kExpiringKeys : EvictionScope::kNoKeys;
}

}  // namespace kvorum::storage
