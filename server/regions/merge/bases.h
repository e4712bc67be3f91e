// A shared key's *base* is its value as of the *mark*, a stamp up to which all regions have all
// records. Only keys changed since then cost memory: the base is saved before the first change. An
// overwritten key needs none, as a replay starts from the logged overwrite; the result of find() is
// meaningless for it. Belongs to the loop.
#pragma once

#include <string_view>

#include "server/engine/keys/key_changes.h"
#include "storage/regions/region_state.h"

namespace kvorum::server {

class Bases {
 public:
  Bases(KeyChanges& changes, const storage::RegionMark& mark) : changes_(changes), mark_(mark) {}

  // The key's base; null if the key did not exist at the mark.
  [[nodiscard]] const storage::Entry* find(int database, std::string_view key) const;
  // Call it before `entry` (null: nothing) is changed by anything but an overwrite.
  void save(int database, const storage::Entry* entry);
  // Bases alternate between two tables. Returns the one that is not in use.
  [[nodiscard]] int spare_table() const {
    return 2 * storage::kFirstBaseTable + 1 - mark_.base_table;
  }

 private:
  [[nodiscard]] bool was_missing(int database, std::string_view key) const;

  KeyChanges& changes_;
  const storage::RegionMark& mark_;
};

}  // namespace kvorum::server
