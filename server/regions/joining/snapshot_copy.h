// Reads a region's snapshot twice, and makes the parts of a copy of it (copy_source.h). The first
// pass finds the state of the regions and the keys that have bases; the second makes the effects.
// Blocks on the disk; any one thread at a time.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "server/regions/joining/copy_source.h"
#include "storage/disk/file_system.h"
#include "storage/regions/value_pieces.h"
#include "storage/snapshot/snapshot_entry.h"
#include "storage/snapshot/snapshot_reader.h"

namespace kvorum::server {

class SnapshotCopy {
 public:
  static constexpr size_t kPartBytes = 256 << 10;

  // The file may be unlinked once this returns. `files` must outlive the result.
  [[nodiscard]] static absl::StatusOr<std::unique_ptr<SnapshotCopy>> open(
      storage::FileSystem& files, const std::string& path, size_t part_bytes = kPartBytes);

  // Does a few parts' worth of work, and appends the finished parts, if any. After an error the
  // object is unusable. REQUIRES: !done().
  [[nodiscard]] absl::Status step(std::vector<std::string>& parts);
  [[nodiscard]] bool done() const { return done_; }
  // REQUIRES: done().
  [[nodiscard]] const CopiedState& state() const { return state_; }

 private:
  explicit SnapshotCopy(size_t part_bytes) : part_bytes_(part_bytes) {}

  absl::Status survey_some();
  absl::Status survey_block();
  void note_state(const storage::EncodedEntry& entry);
  absl::Status end_survey();
  absl::Status copy_some(std::vector<std::string>& parts);
  // Returns the database to copy `entry` into, or nullopt to skip it. If the entry is a base
  // (merge/bases.h), strips the prefix from its key.
  std::optional<int> target_of(storage::EncodedEntry& entry) const;
  void add_effect(std::vector<std::string>& parts);
  absl::Status malformed(std::string_view what) const;

  const size_t part_bytes_;
  std::unique_ptr<storage::SnapshotReader> surveyed_;  // null after the first pass
  std::unique_ptr<storage::SnapshotReader> copied_;
  storage::SnapshotBlock block_;
  std::string_view rest_;  // the unread part of block_, in the second pass
  std::optional<storage::ValuePieces> entry_;
  std::string part_;

  std::optional<storage::RegionTable> table_;
  std::optional<storage::RegionProgress> progress_;
  std::optional<storage::RegionMark> mark_;
  // For each base table and database: the keys with a base, or with a "was missing" entry. Both
  // tables are collected, as the RegionMark that selects one may come later in the file.
  using KeysWithBases = std::array<absl::flat_hash_set<std::string>, storage::kLowDatabases>;
  std::array<KeysWithBases, 2> with_bases_;
  CopiedState state_;
  bool done_ = false;
};

}  // namespace kvorum::server
