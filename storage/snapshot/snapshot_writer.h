// Takes a snapshot of a keyspace that goes on changing, without fork: the loop serialises a slice
// at a time in hash order, and an entry of the cut that changes or leaves before its turn is
// serialised just before it does. What changed after the cut has a newer stamp and is skipped.
// Finished blocks queue up for a background thread, which numbers, checksums and writes them
// (snapshot_file.h).
// Belongs to the node's loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "storage/keyspace/keyspace.h"
#include "storage/keyspace/table.h"
#include "storage/snapshot/snapshot_format.h"
#include "storage/values/large_value.h"

namespace kvorum::storage {

// A block on its way to the file. May change threads; a long value is referenced, not copied.
struct UnwrittenBlock {
  SnapshotBlockKind kind = SnapshotBlockKind::kEntries;
  int database = 0;
  uint32_t entries = 0;
  std::string bytes;
  LargeValue::Reference value;  // follows the bytes; may be null

  [[nodiscard]] size_t size() const {
    return bytes.size() + (value == nullptr ? 0 : value->encoded_bytes());
  }
};

class SnapshotWriter final : public KeyspaceObserver {
 public:
  // Cuts here: the snapshot is of `keyspace` as it is now. The caller fills in `info`, except for
  // the hash seed and the key counts.
  // REQUIRES: info.hlc is that of the last record applied; keyspace outlives this and has no other
  // observer.
  SnapshotWriter(Keyspace& keyspace, SnapshotInfo info);
  SnapshotWriter(const SnapshotWriter&) = delete;
  SnapshotWriter& operator=(const SnapshotWriter&) = delete;
  ~SnapshotWriter() override;

  // Looks at about `budget` entries more (a long value counts as several). False when there is
  // nothing more to do: everything up to the footer is queued, or the snapshot is abandoned.
  bool step(size_t budget);

  // Everything is queued. An undo may still abandon it until this object is destroyed.
  [[nodiscard]] bool complete() const { return complete_; }
  // Something was undone since the cut: the file must be discarded.
  [[nodiscard]] bool abandoned() const { return abandoned_; }

  // The blocks finished since the last call, in file order, until they have `enough_bytes`.
  std::vector<UnwrittenBlock> take_blocks(size_t enough_bytes = SIZE_MAX);
  // Bytes in memory that were not taken yet: step no further while that is too much.
  [[nodiscard]] size_t pending_bytes() const { return queued_bytes_ + open_bytes_; }
  // Of tables that were flushed since the cut, and that this keeps alive.
  [[nodiscard]] size_t flushed_bytes() const;

  [[nodiscard]] const SnapshotInfo& info() const { return info_; }
  [[nodiscard]] uint64_t keys_done() const { return keys_done_; }

  // KeyspaceObserver.
  void entry_changes(const Table& table, HashPrefix prefix, const Entry& entry) override;
  void entry_returns(const Table& table, HashPrefix prefix, const Entry& entry) override;
  void entry_moves(const Entry& from, const Entry& to) override;
  void undoing() override;

 private:
  // A table that had entries at the cut.
  struct Part {
    int database = 0;  // at the cut
    std::shared_ptr<const Table> table;
    // Its entries that do not fill a block yet.
    std::string bytes = {};
    uint32_t entries = 0;
  };

  // The entry's part if the snapshot includes the entry and has not reached it; else nullopt.
  std::optional<size_t> awaited_in(const Table& table, HashPrefix prefix, const Entry& entry) const;
  void add_entry(size_t part, const Entry& entry);
  void close_block(Part& part, LargeValue::Reference value);
  void close_blocks();
  void queue(UnwrittenBlock block);
  void queue_tombstones(const Tombstones& tombstones);
  void finish();
  void let_go();

  Keyspace& keyspace_;
  SnapshotInfo info_;
  Digest digest_ = 0;
  std::vector<Part> parts_;
  absl::flat_hash_map<const Table*, size_t> part_of_;  // of those not yet finished
  // Everything before this place is serialised.
  size_t part_ = 0;
  uint64_t prefix_ = 0;
  // So are these: they were written before a change, which was then taken back.
  absl::flat_hash_set<const Entry*> returned_;
  size_t open_bytes_ = 0;
  std::deque<UnwrittenBlock> queue_;
  size_t queued_bytes_ = 0;
  uint64_t keys_done_ = 0;
  bool complete_ = false;
  bool abandoned_ = false;
};

}  // namespace kvorum::storage
