// A private keyspace for replays: not visible to clients and not logged, but changed by the same
// code as the live one. Belongs to the loop.
#pragma once

#include <string_view>

#include "storage/keyspace/entry_access.h"
#include "storage/keyspace/keyspace.h"
#include "storage/regions/resolve.h"

namespace kvorum::server {

// A small value is copied; a large one is shared until either side changes.
[[nodiscard]] inline storage::EntryPtr copy_of_entry(const storage::Entry* entry,
                                                     std::string_view key) {
  if (entry == nullptr) return nullptr;
  return storage::EntryAccess::make_sharing(*entry, key, entry->expiry_ms(), entry->stamp());
}

class ScratchKeyspace {
 public:
  explicit ScratchKeyspace(uint64_t hash_seed) : keyspace_(hash_seed) {}

  [[nodiscard]] const storage::Keyspace& keyspace() const { return keyspace_; }
  [[nodiscard]] const storage::Entry* find(int database, std::string_view key) const {
    return keyspace_.find(database, key);
  }
  void apply(const storage::Effect& effect) {
    storage::Inverse inverse;
    keyspace_.apply(effect, {}, inverse);
    keyspace_.commit(inverse);
  }
  // False if storage::resolve() refuses the change.
  bool apply(const storage::SharedChange& change, storage::ExpiryMs time_ms) {
    return storage::resolve(change, time_ms, find(change.effect.database, change.effect.key),
                            keyspace_.hash_seed(),
                            [this](const storage::Effect& effect) { apply(effect); });
  }
  void erase(int database, std::string_view key) {
    apply({.kind = storage::EffectKind::kDelete, .database = database, .key = key});
  }
  // REQUIRES: the entry's key does not exist here. A null entry is ignored.
  void add(int database, storage::EntryPtr entry) {
    if (entry != nullptr) CHECK(keyspace_.load(database, std::move(entry)));
  }
  // Removes all keys at once; reclaim() frees the memory.
  void clear() {
    for (const int database : keyspace_.tables()) {
      apply({.kind = storage::EffectKind::kFlush, .database = database});
    }
  }
  // True while there is more memory to free.
  bool reclaim(size_t max_entries) { return keyspace_.reclaim(max_entries); }

 private:
  storage::Keyspace keyspace_;
};

}  // namespace kvorum::server
