// The keyspace: databases, each many small hash tables selected by hash prefix, so growing never
// stalls. Changed only by effects in log order; every change gives back its inverse.
// Belongs to the node's loop; not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "storage/disk/types.h"
#include "storage/keyspace/access_clock.h"
#include "storage/keyspace/effect.h"
#include "storage/keyspace/entry.h"
#include "storage/keyspace/entry_pool.h"
#include "storage/keyspace/inverse.h"
#include "storage/keyspace/tables.h"
#include "storage/log/record.h"
#include "storage/values/placement.h"

namespace kvorum::storage {

class DroppedTrees;
class KeysToIndex;
class Table;
class Tombstones;

// Is told of an entry before it changes or goes, for a snapshot being written that still needs it.
class KeyspaceObserver {
 public:
  virtual ~KeyspaceObserver() = default;
  // `entry` of `table` leaves its table or is about to be changed in place.
  virtual void entry_changes(const Table& table, HashPrefix prefix, const Entry& entry) = 0;
  // `entry` is in `table` again, as it was before a change that is taken back.
  virtual void entry_returns(const Table& table, HashPrefix prefix, const Entry& entry) = 0;
  // `to` is an exact copy of `from`, and takes its place.
  virtual void entry_moves(const Entry& from, const Entry& to) = 0;
  // A record is about to be undone: a snapshot that was cut after it is void.
  virtual void undoing() = 0;
};

class Keyspace {
 public:
  // `hash_seed` is fixed when the data directory is born, so that SCAN cursors and digests mean the
  // same on every node.
  explicit Keyspace(uint64_t hash_seed);
  Keyspace(const Keyspace&) = delete;
  Keyspace& operator=(const Keyspace&) = delete;
  ~Keyspace();

  uint64_t hash_seed() const { return hash_seed_; }

  // The entry, expired or not (the node judges expiry), or null. Valid until the next change.
  const Entry* find(int database, std::string_view key) const;
  // Call it before looking up several keys, or applying several records: loads what they need from
  // memory all at once instead of one after the other.
  static constexpr size_t kMaxPrefetched = 16;
  void prefetch(int database, std::span<const std::string_view> keys) const;
  void prefetch(std::span<const RecordView> records) const;

  // Applies one effect unconditionally; it cannot fail. Whatever can be refused was refused before
  // the record was made. An effect on an absent key (delete, rename, splice from nothing …) is well
  // defined: delete and set-expiry, rename, move, copy of nothing do nothing; splice starts from
  // "". Rename, move and copy of a key to itself do nothing, stamp included. Steps to take it back
  // are added to `inverse`.
  // True if a collection went with its last element.
  bool apply(const Effect& effect, Stamp stamp, Inverse& inverse);
  // Gives their access bits to the entries that are changed or loaded.
  AccessClock& access_clock() { return access_clock_; }
  const AccessClock& access_clock() const { return access_clock_; }
  // Applies all effects of a record's payload. REQUIRES: the payload decodes (CHECKed).
  void apply_record(std::string_view payload, Stamp stamp, Inverse& inverse);
  // The same for a record that will never be undone. It frees what it replaces as it goes.
  void apply_committed(std::string_view payload, Stamp stamp);
  // The changes stay. Call it before dropping the inverse: later entries then reuse its memory.
  void commit(Inverse& inverse);
  // Between the effects of a committed record: commits and empties the inverse if it holds much.
  void commit_if_large(Inverse& inverse);
  // Gives the memory that commit() has kept back to the allocator.
  void release_pool() { pool_.clear(); }
  // Restores exactly what was there, digest included.
  void undo(Inverse&& inverse);
  // Like undo(), but a running snapshot stays valid. REQUIRES: no snapshot has begun or made a step
  // since the changes.
  void take_back(Inverse&& inverse);

  // Turns tombstones (tombstones.h) on or off. `horizon`: the newest record applied, for when they
  // are turned on.
  void keep_tombstones(bool keep, Hlc horizon);
  const Tombstones* tombstones() const { return tombstones_.get(); }  // null: off

  // The clients' databases that may have keys, ascending. The first key of another one changes it.
  const std::vector<int>& databases() const { return tables_.databases(); }
  // The same, and then the internal tables.
  std::vector<int> tables() const;
  // Frees what high databases without keys still take.
  void drop_empty_databases() { tables_.drop_empty(); }

  size_t size(int database) const;
  size_t keys_of_clients() const;  // in all their databases
  bool has_functions() const;
  size_t expires(int database) const;  // keys with an expiry
  int64_t average_ttl_ms(int database, int64_t now_ms) const;
  // Entries, tables, tombstones and what is waiting to be reclaimed.
  size_t memory_bytes() const;
  // The same without what is waiting to be reclaimed.
  size_t kept_bytes() const;
  // Only the tables of the clients' databases, with their entries and search indexes.
  size_t live_bytes() const;
  // The table of one database, with its entries.
  size_t table_bytes(int database) const;
  // A snapshot is not much longer than this.
  size_t snapshot_limit_bytes() const;
  Digest digest() const;
  Digest partition_digest(int database, size_t partition) const;
  uint64_t entry_digest(const Entry& entry) const;
  // Its place in hash order, which is the same on every node.
  HashPrefix prefix_of(std::string_view key) const;
  HashPrefix prefix_of(const Entry& entry) const { return prefix_of(entry.key()); }

  // SCAN: calls `visit` for at least `count` entries where there are so many, in hash order, and
  // returns the cursor to go on from; 0 at the end. A cursor means the same on every node, whatever
  // was inserted, deleted or grown meanwhile: entries present throughout are visited exactly once.
  // `visit` must not change the keyspace.
  uint64_t scan(int database, uint64_t cursor, size_t count,
                const std::function<void(const Entry&)>& visit) const;
  void for_each(int database, const std::function<void(const Entry&)>& visit) const;
  // The present entry at a uniformly random place in hash order (`random` is uniform), or null if
  // empty.
  const Entry* random_entry(int database, uint64_t random) const;
  // The key that expires first, or null if no key has an expiry.
  const Entry* next_to_expire(int database) const;

  bool has_type(int database, ValueType type) const;

  // Hashes with fields that expire: how many there are, and the one whose field is first, or null.
  size_t hashes_with_expiring_fields(int database) const;
  const Entry* next_with_expiring_field(int database) const;
  // A copy that belongs to no database. It shares a large value.
  static EntryPtr copy_of(const Entry& entry);
  // The same without some fields. REQUIRES: some of its fields are not due.
  EntryPtr copy_without_due_fields(const Entry& hash, ExpiryMs until_ms) const;
  // How many fields were removed one by one as due. The length of a record does not tell.
  uint64_t due_fields_taken() const { return due_fields_taken_; }
  // No record that this region has made for others is newer, of those applied here. An undo leaves
  // it as it is. 0: none was applied since the snapshot.
  Hlc newest_own_note() const { return newest_own_note_; }
  // True if a flush has removed clients' keys since the last call.
  bool take_flushed() { return std::exchange(flushed_, false); }

  // Frees dropped tables and trees a slice at a time. True while there is more.
  bool reclaim(size_t max_entries);
  // How many keys of dropped tables, and how many trees, wait for that.
  size_t unreclaimed() const;
  size_t unreclaimed_bytes() const;

  // For search indexes. The backlog stays with the table, which a flush or a swap takes elsewhere.
  void set_backlog(int database, std::shared_ptr<KeysToIndex> backlog);
  const KeysToIndex* backlog(int database) const;
  void set_index_bytes(size_t bytes) { index_bytes_ = bytes; }
  size_t index_bytes() const { return index_bytes_; }

  // For snapshots (snapshot_writer.h, snapshot_loader.h). At most one observer at a time; null:
  // none.
  void set_observer(KeyspaceObserver* observer);
  std::shared_ptr<const Table> table(int database) const;
  void reserve(int database, size_t size);
  // For EntryAccess::make_of_type().
  const std::shared_ptr<DroppedTrees>& dropped_trees() const { return dropped_; }
  // Adds an entry as it was saved. False, and nothing changed, if its key is present.
  [[nodiscard]] bool load(int database, EntryPtr entry);
  // Adds tombstones as they were saved, and keeps them from now on; as Tombstones::load.
  [[nodiscard]] uint32_t load_tombstones(std::string_view block, Hlc cut);

 private:
  friend class RelocationPass;
  class Applier;

  const Table& database_table(int database) const { return *tables_.at(database); }
  Table& writable_table(int database) { return *tables_.writable(database); }
  HashPrefix hash_prefix(std::string_view key) const;
  // Returns the entry that it has restored, if any.
  const Entry* undo_step(Inverse::Step& step);

  const uint64_t hash_seed_;
  std::shared_ptr<DroppedTrees> dropped_;
  Tables tables_;
  uint64_t due_fields_taken_ = 0;
  size_t index_bytes_ = 0;
  Hlc newest_own_note_{0};
  bool flushed_ = false;
  std::unique_ptr<Tombstones> tombstones_;
  KeyspaceObserver* observer_ = nullptr;
  AccessClock access_clock_;
  EntryPool pool_;
};

}  // namespace kvorum::storage
