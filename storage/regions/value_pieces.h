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
  // Keeps the value as it is now, without copying a large one. REQUIRES: it is no stream.
  ValuePieces(const Entry& entry, uint64_t hash_seed);

  // Calls `apply` with effects for about `bytes` more. The first of all replaces what the key held.
  // False: the value is whole now, with its expiry.
  bool write_some(EffectTarget target, size_t bytes, absl::FunctionRef<void(const Effect&)> apply);

 private:
  EntryPtr value_;
  uint64_t hash_seed_;
  uint64_t written_ = 0;  // bytes of a string, elements of a collection
};

}  // namespace kvorum::storage
