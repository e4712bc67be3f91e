// The entries of a snapshot file, one after the other. One thread; blocks on the disk.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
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
  // False at the end. The entry is valid until the next call. A block of more than `most_bytes`
  // stays in the file, so check status() after reading from the entry.
  [[nodiscard]] absl::StatusOr<bool> next(EntryRanges& entry, size_t most_bytes) {
    while (rest_.empty() && source_->status().ok()) {
      absl::StatusOr<bool> more = reader_->read_block(block_, most_bytes);
      if (!more.ok() || !*more) return more;
      if (block_.kind != SnapshotBlockKind::kEntries) continue;
      const uint64_t size = block_.end_offset - block_.offset;
      rest_ = block_.left_in == nullptr
                  ? ByteRange(source_.emplace(block_.payload), 0, size)
                  : ByteRange(source_.emplace(*block_.left_in), block_.offset, size);
    }
    taken_ = rest_;
    if (!take_entry(rest_, entry)) return status();
    taken_ = taken_.before(rest_);
    return true;
  }
  // The same, but the whole entry is read into memory, and checked.
  [[nodiscard]] absl::StatusOr<bool> next(EncodedEntry& entry) {
    EntryRanges ranges;
    absl::StatusOr<bool> more = next(ranges, SIZE_MAX);
    if (!more.value_or(false) || read_whole(entry)) return more;
    return status();
  }
  // Reads the entry that next() has returned last into memory, and checks it. False: see status().
  [[nodiscard]] bool read_whole(EncodedEntry& entry) {
    std::string_view bytes = taken_.view();
    return take_entry(bytes, entry) || taken_.malformed();
  }
  // The database of the entry that next() has returned last.
  [[nodiscard]] int database() const { return block_.database; }
  [[nodiscard]] absl::Status status() const {
    const absl::Status& read = source_->status();
    if (read.ok()) return read;
    return {read.code(),
            base::concat(reader_->path(), ": offset ", block_.offset, ": ", read.message())};
  }

 private:
  const std::unique_ptr<SnapshotReader> reader_;
  SnapshotBlock block_;
  std::optional<ByteSource> source_{std::in_place, std::string_view()};  // of the block
  ByteRange taken_, rest_;
};

}  // namespace kvorum::storage
