// Writes a value of any size as a series of short effects, so that it can be spread over several
// records and turns of the loop. They rebuild it under any hash seed. A document stays whole, as
// half of it is no JSON. Any one thread at a time; the loop, if it is given an entry.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/functional/function_ref.h"
#include "storage/keyspace/entry.h"
#include "storage/regions/value_diff.h"
#include "storage/values/type_methods.h"

namespace kvorum::storage {

class ValuePieces {
 public:
  // Captures the current value, without copying a large one. Its own target is its key in
  // database 0.
  ValuePieces(const Entry& entry, uint64_t hash_seed);
  // Cuts a set, whose strings must outlive this. The pieces name no keyspace event.
  explicit ValuePieces(const Effect& set);

  // Calls `apply` with effects for about the next `bytes`. The very first effect replaces the key's
  // old value. Returns false once the value and its expiry are completely written.
  bool write_some(EffectTarget target, size_t bytes, absl::FunctionRef<void(const Effect&)> apply);
  // The same for its own target. Appends the encoded effects.
  bool append_some(size_t bytes, std::string& out);

 private:
  // Makes `effect` the next piece of rest_.
  void take_piece(size_t bytes, Effect& effect);

  EntryPtr entry_;
  Effect whole_;  // its event is that of the last piece
  bool begun_ = false;

  // Either the value is in one run of bytes ...
  std::string_view rest_;  // what is not written yet
  uint64_t rows_ = 0;      // written so far
  std::string change_;
  // ... or it is a CompoundValue, and these steps cut it.
  std::unique_ptr<PieceSink> sink_;
  base::Steps steps_;
};

}  // namespace kvorum::storage
