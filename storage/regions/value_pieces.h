// Writes a value of any size as a series of short effects, so that it can be spread over several
// records and turns of the loop. Belongs to the loop, as entries do.
#pragma once

#include <cstddef>
#include <cstdint>

#include "absl/functional/function_ref.h"
#include "storage/keyspace/entry.h"
#include "storage/regions/value_diff.h"

namespace kvorum::storage {

class ValuePieces {
 public:
  // Captures the current value, without copying a large one. REQUIRES: the entry is not a stream.
  ValuePieces(const Entry& entry, uint64_t hash_seed);

  // Calls `apply` with effects for about the next `bytes`. The very first effect replaces the key's
  // old value. Returns false once the value and its expiry are completely written.
  bool write_some(EffectTarget target, size_t bytes, absl::FunctionRef<void(const Effect&)> apply);

 private:
  EntryPtr value_;
  uint64_t hash_seed_;
  uint64_t written_ = 0;  // bytes of a string, elements of a collection
};

}  // namespace kvorum::storage
