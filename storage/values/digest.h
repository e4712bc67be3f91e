// The hashes of the keyspace. A key's hash chooses its place (partition, then order within it); an
// entry's hash covers everything that must be equal on all nodes, and the digest of a set of
// entries is the sum of their hashes modulo 2^64: easy to update, and the same in any order. The
// bytes hashed are part of the snapshot format (docs/internals/snapshot-format.md). Pure functions,
// any thread.
#pragma once

#ifndef XXH_INLINE_ALL
#define XXH_INLINE_ALL
#endif
#include <xxhash.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "storage/disk/types.h"
#include "storage/values/placement.h"
#include "storage/values/value_type.h"

namespace kvorum::storage {

inline constexpr size_t kValueChunkBytes = 4096;

// Both halves of the 128-bit product, folded together.
[[nodiscard]] inline uint64_t mix_hashes(uint64_t a, uint64_t b) {
  __extension__ using Wide = unsigned __int128;
  const Wide product = Wide{a ^ 0x9e3779b97f4a7c15u} * (b ^ 0xd6e8feb86659fd93u);
  return static_cast<uint64_t>(product) ^ static_cast<uint64_t>(product >> 64);
}

[[nodiscard]] inline uint64_t hash_key(std::string_view key, uint64_t hash_seed) {
  return XXH3_64bits_withSeed(key.data(), key.size(), hash_seed);
}

// Gives hash_key()'s result, but faster for long input: it uses the processor's widest vectors.
[[nodiscard]] uint64_t hash_long(std::string_view bytes, uint64_t seed);

// Hash of the chunks of a long value that begin at or after `begin` and before `end`, so that a
// change rehashes only the chunks it touches: the value's hash is the sum over all of them.
// REQUIRES: begin is a multiple of kValueChunkBytes.
[[nodiscard]] uint64_t hash_chunks(std::string_view value, size_t begin, size_t end);

// Everything of an entry that its hash covers besides the bytes of key and value.
struct EntryTraits {
  Stamp stamp;
  ExpiryMs expiry_ms = 0;
  ValueType type = ValueType::kString;
  bool raw = false;
  size_t key_bytes = 0;
};

[[nodiscard]] inline uint64_t hash_traits(const EntryTraits& traits, uint64_t hash_seed) {
  const uint64_t small = traits.stamp.origin.value() |
                         uint64_t{static_cast<uint8_t>(traits.type)} << 16 |
                         uint64_t{traits.raw} << 20 | uint64_t{traits.key_bytes} << 32;
  uint64_t hash = mix_hashes(traits.stamp.hlc.value() ^ hash_seed, small);
  if (traits.expiry_ms != 0) hash += mix_hashes(static_cast<uint64_t>(traits.expiry_ms), hash_seed);
  return hash;
}

// An entry whose value is inline: key and value are one run of bytes.
[[nodiscard]] inline uint64_t hash_small_entry(const EntryTraits& traits,
                                               std::string_view key_value, uint64_t hash_seed) {
  constexpr size_t kMaxWithoutVectors = 240;  // in XXH3
  const uint64_t seed = hash_traits(traits, hash_seed);
  if (key_value.size() > kMaxWithoutVectors) return hash_long(key_value, seed);
  return XXH3_64bits_withSeed(key_value.data(), key_value.size(), seed);
}

// An entry whose value is a LargeString: `value_hash` is the sum over its chunks.
[[nodiscard]] inline uint64_t hash_large_entry(const EntryTraits& traits, std::string_view key,
                                               uint64_t value_hash, size_t value_bytes,
                                               uint64_t hash_seed) {
  const uint64_t seed = hash_traits(traits, hash_seed) ^ mix_hashes(value_hash, value_bytes);
  return XXH3_64bits_withSeed(key.data(), key.size(), seed);
}

// What a database adds to the digest of its keyspace; `sum` is the sum of its entries' hashes. The
// database's number is mixed in here and not into the entries' hashes, so that swapping two
// databases changes the digest without rehashing their entries.
[[nodiscard]] inline Digest database_digest(size_t database, uint64_t sum, size_t keys) {
  return keys == 0 ? 0 : mix_hashes(sum + keys, database + 1);
}

// As Collection::hash() and size(), of rows in one run.
struct RowsHash {
  uint64_t hash = 0;
  uint64_t rows = 0;
};
[[nodiscard]] RowsHash hash_rows(ValueType type, uint64_t seed, std::string_view rows);
// The same of two runs, one after the other.
[[nodiscard]] RowsHash joined(ValueType type, RowsHash front, RowsHash back);

}  // namespace kvorum::storage
