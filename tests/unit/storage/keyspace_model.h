// Random effects, to apply to a keyspace and to a model of it (tests/support/keyspace_contents.h).
#pragma once

#include <cstdint>
#include <random>
#include <string>
#include <vector>

#include "storage/disk/types.h"
#include "storage/keyspace/effect.h"
#include "storage/keyspace/keyspace.h"
#include "tests/support/keyspace_contents.h"

namespace kvorum::storage {

// Keys in SCAN order, found with a cursor and `count` at a time.
std::vector<std::string> scan_all(const Keyspace& keyspace, int database, size_t count);

// Checks every count, index and digest of `keyspace` against its contents.
void expect_consistent(const Keyspace& keyspace);

// An effect that owns its strings.
struct OwnedEffect {
  Effect fields;
  std::string key;
  std::string other_key;
  std::string value;
  Effect view() const;
};

// Effects on few keys, so that they affect each other: all kinds, short and long keys, values
// around the size from which they are stored outside their entry, equal expiries.
class RandomEffects {
 public:
  explicit RandomEffects(uint64_t seed) : random_(seed) {}
  OwnedEffect next(const ModelContents& contents);
  std::vector<OwnedEffect> next_record(const ModelContents& contents, size_t max_effects);
  uint64_t below(uint64_t limit) { return random_() % limit; }

 private:
  std::string key();
  std::string bytes(size_t size);
  size_t value_size();
  ExpiryMs expiry_ms();

  std::mt19937_64 random_;
};

// Adds the element with this number. Some names are long, and the fields of a hash expire.
std::string change_that_adds(ValueType type, uint64_t number);

inline Stamp stamp_at(uint64_t hlc, uint16_t origin = 1) { return {Hlc{hlc}, NodeId{origin}}; }

}  // namespace kvorum::storage
