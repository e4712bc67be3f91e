// One walk over all memory of a keyspace, in small steps, which moves the blocks that a Relocation
// wants. No contents, digest or order changes. Between steps the keyspace may change in any way, or
// be replaced, as the pass holds no address. What it misses then is left to the next pass.
// Belongs to the node's loop.
#pragma once

#include <cstddef>
#include <cstdint>

#include "storage/keyspace/expiry_place.h"
#include "storage/keyspace/keyspace.h"
#include "storage/values/relocation.h"

namespace kvorum::storage {

class ExpiryIndex;

class RelocationPass {
 public:
  // Works for some ten microseconds. False: the pass is over. Like a change, it ends the validity
  // of entries and views. Entries with a stamp after `committed` stay, as inverses point to them.
  bool step(Keyspace& keyspace, Hlc committed, Relocation& relocation);

 private:
  enum class Stage : uint8_t { kEntries, kExpiries, kFieldExpiries };

  // These two return false at the end of their stage.
  bool step_entries(Keyspace& keyspace, Hlc committed, Relocation& relocation);
  bool step_index(ExpiryIndex& index, Relocation& relocation);

  struct Cursor {
    HashPrefix prefix = 0;
    size_t finished = 0;  // entries with this prefix
    uint64_t part = 0;    // in the value of the next one
    bool moved = false;   // any of its parts
  };
  int table_ = 0;
  Stage stage_ = Stage::kEntries;
  Cursor cursor_;
  ExpiryPlace place_;
};

}  // namespace kvorum::storage
