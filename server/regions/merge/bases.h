// The shared keys as of the mark. Only those that have changed since cost memory: a base is saved
// before a key's first change. A key that was overwritten needs none, as the backlog holds the
// overwrite; what find() gives for it is of no account. Belongs to the loop.
#pragma once

#include <string_view>

#include "server/engine/keys/key_changes.h"
#include "storage/regions/region_state.h"

namespace kvorum::server {

class Bases {
 public:
  Bases(KeyChanges& changes, const storage::RegionMark& mark) : changes_(changes), mark_(mark) {}

  // Null: there was no such key.
  [[nodiscard]] const storage::Entry* find(uint8_t database, std::string_view key) const;
  // Call it before `entry` (null: nothing) is changed by anything but an overwrite.
  void save(uint8_t database, const storage::Entry* entry);
  // The table that is not in use.
  [[nodiscard]] uint8_t spare_table() const {
    return static_cast<uint8_t>(2 * storage::kFirstBaseTable + 1 - mark_.base_table);
  }

 private:
  [[nodiscard]] bool was_missing(uint8_t database, std::string_view key) const;

  KeyChanges& changes_;
  const storage::RegionMark& mark_;
};

}  // namespace kvorum::server
