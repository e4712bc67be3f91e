// Keeps the changes of shared keys after a stamp, the *cutoff*, and each key's *before-value*, its
// value before those changes, so that the key can be replayed when a change arrives out of order.
// To *fold* a change is to apply it to the before-value and forget it. A key is *dirty* while
// clients may see another value than a replay gives. Never changes live keys. Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/flat_hash_map.h"
#include "absl/container/inlined_vector.h"
#include "server/engine/host/time_slice.h"
#include "server/regions/merge/bases.h"
#include "server/regions/merge/scratch_keyspace.h"
#include "storage/regions/version_vector.h"

namespace kvorum::server {

class ChangeHistory {
 public:
  // The total order of changes: by record stamp, then by index in the origin region's queue.
  struct Order {
    storage::RegionStamp stamp;
    uint64_t index = 0;
    auto operator<=>(const Order&) const = default;
  };

  // Valid until the next fold() or reset().
  struct Key {
    [[nodiscard]] bool dirty() const { return dirty_at != kClean; }

    // The name is allocated right after the Key, which saves a cache miss per lookup.
    static void* operator new(size_t bytes, std::string_view name) {
      return ::operator new(bytes + name.size());
    }
    static void operator delete(void* key) { ::operator delete(key); }

    static constexpr size_t kClean = SIZE_MAX;
    uint64_t hash = 0;
    std::unique_ptr<Key> same_hash;  // the next key in the collision chain
    std::string_view name;
    int database = 0;
    // Whether a before-value is stored. If not, the key has no changes after `overwritten`, and its
    // live value serves as the before-value.
    bool has_before = false;
    // has_before once the open record is sealed; nullopt if that record does not change the key.
    std::optional<bool> staged;
    uint32_t changes = 0;
    uint32_t other_than_adds = 0;  // see is_plain_add()
    storage::RegionStamp newest;
    Order overwritten;  // changes up to here have no effect any more
    absl::InlinedVector<std::pair<storage::RegionId, uint64_t>, 2> last;  // index in each queue
    size_t dirty_at = kClean;
    uint64_t visit = 0;  // for Walk
  };

  // The stored form of a change.
  struct Kept {
    std::string item = {};    // empty: an overwrite
    bool plain_add = false;   // see is_plain_add()
    uint64_t held_bytes = 0;  // size of a value that perhaps only the history keeps alive
  };
  // `item`: the encoded change. `entry`: the key's live value before the change.
  [[nodiscard]] static Kept to_keep(const storage::SharedChange& change, std::string item,
                                    const storage::Entry* entry);

  // The result of applying a key's changes to its before-value. Valid until the history changes.
  struct Replayed {
    storage::EntryPtr value;
    std::vector<storage::SharedChange> changes;
  };

  // A cursor that visits each key once, even keys added later. REQUIRES: no fold() meanwhile.
  struct Walk {
    uint64_t number = 0;  // unique to this walk, and not 0
    absl::btree_map<storage::RegionId, uint64_t> next = {};
  };

  // Called when a change of this region fails in stamp order, for example with a wrong type.
  using Refused = std::function<void(const Key& key, storage::Hlc stamp)>;

  ChangeHistory(const KeyChanges& changes, const Bases& bases, storage::RegionId self,
                storage::Hlc cutoff, Refused refused);

  // Forgets everything. Until follow_clients(), new keys start dirty, from their bases (bases.h).
  void reset(storage::Hlc cutoff);
  void follow_clients() { from_bases_ = false; }

  [[nodiscard]] storage::Hlc cutoff() const { return cutoff_; }
  [[nodiscard]] size_t memory_bytes() const { return bytes_; }
  [[nodiscard]] bool contains(int database, std::string_view key) const {
    return find(hash_of(database, key), database, key) != nullptr;
  }

  // See Keyspace::prefetch.
  void prefetch(int database, std::span<const std::string_view> names) const;

  // --- Adding.
  Key& key(int database, std::string_view name);
  // Forgets the key if it has no changes, as when key() was not followed by add().
  void release(Key& key);
  // REQUIRES: !key.has_before.
  void set_before(Key& key, storage::EntryPtr value);
  [[nodiscard]] const storage::Entry* before(const Key& key) const {
    return before_.find(key.database, key.name);
  }
  // Adds a change that is not an overwrite.
  // REQUIRES: key.has_before; the stamp is above the cutoff, and its region's newest.
  void add(Key& key, storage::RegionStamp stamp, storage::ExpiryMs time_ms, Kept change);
  // Adds an overwrite that is the key's newest change, and that the caller applies to the live key.
  void add_shown_overwrite(Key& key, storage::RegionStamp stamp);
  // Adds any other overwrite. Makes the key dirty, unless it has a newer overwrite.
  void add_overwrite(Key& key, storage::RegionStamp stamp, const storage::SharedChange& change);

  // --- Dirty keys.
  void make_dirty(Key& key);
  void make_clean(Key& key);
  [[nodiscard]] bool any_dirty() const { return !dirty_.empty() || any_folded_dirty(); }
  [[nodiscard]] bool any_folded_dirty() const { return before_.keyspace().size(kDirtyNames) > 0; }
  [[nodiscard]] bool is_dirty(int database, std::string_view name) const;
  // Null if no key is dirty. Call release() on the key once it is clean.
  Key* next_dirty();
  // REQUIRES: key.has_before.
  [[nodiscard]] Replayed replay(const Key& key);
  [[nodiscard]] std::vector<storage::SharedChange> changes_of(const Key& key) const;

  // --- Forgetting.
  // Folds the changes up to `until`, oldest first, while more than `keep_bytes` are held. Returns
  // false if the time slice ran out.
  bool fold(storage::Hlc until, size_t keep_bytes, TimeSlice& time);
  // Null at the end.
  const Key* next(Walk& walk);
  // True while there is more memory to free.
  bool reclaim();

 private:
  static constexpr uint64_t kNoIndex = UINT64_MAX;
  // The table of before_ that names the dirty keys without changes, by base_key().
  static constexpr int kDirtyNames = storage::kFirstBaseTable;

  struct Change {
    storage::Hlc stamp{0};
    storage::ExpiryMs time_ms = 0;
    Key* key = nullptr;
    uint64_t previous = kNoIndex;  // index of the key's previous change in this queue
    Kept kept = {};
  };
  struct Queue {
    std::deque<Change> changes;
    uint64_t first = 0;  // the index of the front
  };

  using Keys = absl::flat_hash_map<uint64_t, std::unique_ptr<Key>>;  // by hash
  using Queues = absl::btree_map<storage::RegionId, Queue>;

  [[nodiscard]] uint64_t hash_of(int database, std::string_view name) const;
  [[nodiscard]] Key* find(uint64_t hash, int database, std::string_view name) const;
  static void erase(Keys& keys, Key& key);
  Order append(Key& key, storage::RegionStamp stamp, Change change);
  [[nodiscard]] std::vector<std::pair<Order, const Change*>> in_order(const Key& key) const;
  void prefetch_first(const Queue& queue) const;
  void fold_first(storage::RegionId region, Queue& queue);
  void drop_before(Key& key);

  const KeyChanges& changes_;
  const Bases& bases_;
  const storage::RegionId self_;
  const Refused refused_;
  storage::Hlc cutoff_;
  bool from_bases_ = false;
  size_t bytes_ = 0;
  Keys keys_;
  Queues queues_;
  std::deque<std::pair<Keys, Queues>> discarded_;  // by reset(), for reclaim()
  std::vector<Key*> dirty_;
  ScratchKeyspace before_, work_;
  uint64_t dirty_cursor_ = 0;  // in kDirtyNames
};

// True for an increment of a string without an expiry, so small that millions of them cannot
// overflow. Such changes commute.
[[nodiscard]] bool is_plain_add(const storage::SharedChange& change);

}  // namespace kvorum::server
