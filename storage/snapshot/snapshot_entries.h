// The entries of a snapshot file, one after the other. One thread; blocks on the disk.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>
#include <utility>

#include "absl/status/statusor.h"
#include "base/text.h"
#include "storage/snapshot/snapshot_entry.h"
#include "storage/snapshot/snapshot_reader.h"

namespace kvorum::storage {

class SnapshotEntries {
 public:
  explicit SnapshotEntries(std::unique_ptr<SnapshotReader> reader) : reader_(std::move(reader)) {}

  [[nodiscard]] const SnapshotInfo& info() const { return reader_->info(); }
  // False at the end. The entry is valid until the next call.
  [[nodiscard]] absl::StatusOr<bool> next(EncodedEntry& entry) {
    while (rest_.empty()) {
      absl::StatusOr<bool> more = reader_->read_block(block_);
      if (!more.ok() || !*more) return more;
      if (block_.kind == SnapshotBlockKind::kEntries) rest_ = block_.payload;
    }
    if (take_entry(rest_, entry)) return true;
    return absl::DataLossError(
        base::concat(reader_->path(), ": offset ", block_.offset, ": malformed entry"));
  }
  // The database of the entry that next() has returned last.
  [[nodiscard]] uint8_t database() const { return block_.database; }

 private:
  const std::unique_ptr<SnapshotReader> reader_;
  SnapshotBlock block_;
  std::string_view rest_;  // of the block
};

}  // namespace kvorum::storage
