// Turns an entry of a snapshot into short effects that rebuild it under any hash seed. Any one
// thread at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "storage/keyspace/effect.h"
#include "storage/snapshot/snapshot_entry.h"

namespace kvorum::server {

// Yields a set, then splices or changes if the value is long. The effects name no keyspace event.
class EntryEffects {
 public:
  // The effects write the key of `entry`. REQUIRES: the strings of `entry` outlive this object.
  EntryEffects(uint8_t database, const storage::EncodedEntry& entry, size_t piece_bytes);

  // Appends the next effect, with at most `piece_bytes` of the value unless an element or the key
  // is longer. Returns false if that was the last effect.
  bool append_next(std::string& out);

 private:
  std::string_view take_piece();
  // `rank`: the number of rows written before. The result is valid until the next call.
  std::string_view change_that_adds(std::string_view rows, uint64_t rank);

  storage::Effect first_;  // with the whole value and the expiry
  size_t piece_bytes_;
  std::string_view rest_;  // the part of the value that is not written yet
  uint64_t rows_ = 0;      // rows written so far
  bool begun_ = false;
  std::string change_;  // kept for its capacity
};

}  // namespace kvorum::server
