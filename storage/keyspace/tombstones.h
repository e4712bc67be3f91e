// In clusters that merge the records that a deposed leader had to drop
// (docs/internals/replication.md, Merging), the later write to a key wins. Marks tell which one
// that is where the stamps of the entries do not:
//   - a key was removed: it has no entry. Its tombstone says when that was; without it an older
//     write that is merged would bring the key back;
//   - a value was merged: its entry has the stamp of the record that merged it, which is newer
//     than the write itself. A mark keeps the stamp of the write;
//   - a database was flushed or swapped as a whole: one mark says so for all its keys.
// A mark is kept until every voter has the records up to it (forget): then no older record can
// turn up any more. Forgotten changes count as made at the horizon, so nothing is ever resurrected.
// Marks follow from the log alone, and are undone with it. Only the horizon may differ between
// nodes: it is higher where marks were forgotten for lack of room, or kept only from a later record
// on. Belongs to the keyspace, and its loop.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "storage/disk/types.h"
#include "storage/keyspace/effect.h"
#include "storage/keyspace/entry.h"

namespace kvorum::storage {

class Tombstones {
 public:
  // If marks take more memory than this, the oldest are forgotten, even if voters lack their
  // records.
  static constexpr size_t kMaxBytes = size_t{64} << 20;

  // Everything before `horizon` is forgotten already.
  explicit Tombstones(Hlc horizon, size_t max_bytes = kMaxBytes)
      : horizon_(horizon), max_bytes_(max_bytes) {}

  // Notes an effect of the record with this stamp. Call it for all effects, in log order. Returns
  // how many marks it added.
  uint32_t note(const Effect& effect, Stamp record);
  // The same for a change that took the last element of its key out.
  uint32_t note_removal(const Effect& effect, Stamp record);
  // Takes the newest `marks` back, as far as they were not forgotten.
  void undo(uint32_t marks);
  // Every voter has the records up to `horizon`: forgets their marks. The horizon never goes back.
  void forget(Hlc horizon);

  // The last-writer-wins stamp of the key's last change, or one that is not below it; `entry` is
  // the key's, or null.
  [[nodiscard]] Stamp last_change(int database, std::string_view key, const Entry* entry) const;
  [[nodiscard]] Hlc horizon() const { return horizon_; }
  // The record of the n-th oldest mark, or of the newest if there are not so many. REQUIRES: n > 0,
  // size() > 0.
  [[nodiscard]] Hlc nth_oldest(size_t n) const {
    return journal_[std::min(n, journal_.size()) - 1].record;
  }
  [[nodiscard]] size_t size() const { return journal_.size(); }
  [[nodiscard]] size_t memory_bytes() const { return bytes_; }

  // For snapshots: payloads of at most about `block_bytes`, at least one, and how many marks are in
  // each; they are loaded in their order. docs/internals/snapshot-format.md has the bytes.
  struct Block {
    std::string bytes;
    uint32_t marks = 0;
  };
  [[nodiscard]] std::vector<Block> encode(size_t block_bytes) const;
  // Adds the marks of a block; their number. UINT32_MAX: malformed, or of a record above `cut`.
  [[nodiscard]] uint32_t load(std::string_view block, Hlc cut);

 private:
  struct Mark {
    Hlc record{0};  // of the record that did it
    Stamp stamp;    // of the write: the record's, or that of the dropped record it merged
    uint16_t database = 0;
    bool whole = false;  // the database
    std::string key;
    uint64_t previous = 0;  // number of the mark before it of the same key or database; 0: none
  };
  using Key = std::pair<int, std::string>;

  void add(Mark mark);
  void drop_oldest();
  uint64_t& newest(const Mark& mark);
  void put_back(const Mark& mark);
  // The mark, or null where it is forgotten or there is none.
  const Mark* find(uint64_t number) const;
  // When the database was last flushed or swapped; zero if that is forgotten.
  Stamp last_replacement(int database) const;
  static size_t memory_of(const Mark& mark) {
    return sizeof(Mark) + sizeof(Key) + 2 * mark.key.size();
  }

  Hlc horizon_;
  const size_t max_bytes_;
  size_t bytes_ = 0;
  std::deque<Mark> journal_;  // in log order; the first has the number first_
  uint64_t first_ = 1;
  absl::flat_hash_map<Key, uint64_t> newest_;        // number of each key's newest mark
  absl::flat_hash_map<int, uint64_t> newest_whole_;  // the same, by database
  // Stamps of the newest record that merged a dropped one, and of the dropped one: its marks get
  // the latter.
  Stamp merging_, merged_;
};

}  // namespace kvorum::storage
