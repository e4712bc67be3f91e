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

// The effects of one entry: a set, then splices or changes if the value is long. They say no event.
class EntryEffects {
 public:
  // The strings of `entry` outlive this; its key is the one that the effects name.
  EntryEffects(uint8_t database, const storage::EncodedEntry& entry, size_t piece_bytes);

  // Appends the next one, with at most `piece_bytes` of the value unless an element or the key is
  // longer. False: it was the last.
  bool append_next(std::string& out);

 private:
  std::string_view take_piece();
  // `rank`: how many rows are there already. Valid until the next call.
  std::string_view change_that_adds(std::string_view rows, uint64_t rank);

  storage::Effect first_;  // with the whole value and the expiry
  size_t piece_bytes_;
  std::string_view rest_;  // of the value
  uint64_t rows_ = 0;      // that were taken
  bool begun_ = false;
  std::string change_;  // kept for its capacity
};

}  // namespace kvorum::server
