// The hash slots of Redis Cluster. Shards divide them; no table is arranged by them. Pure.
#pragma once

#include <cstddef>
#include <string_view>

namespace kvorum::storage {

inline constexpr size_t kHashSlots = 16384;

// The text between the first "{" and the next "}". Empty: the key has no tag.
[[nodiscard]] std::string_view hash_tag(std::string_view key);
// Of the key's tag, or else of the whole key.
[[nodiscard]] size_t hash_slot(std::string_view key);

}  // namespace kvorum::storage
