// Snapshot files: writing one under a temporary name, and what files there are.
// I/O: any one thread at a time.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "storage/disk/file_system.h"
#include "storage/disk/types.h"
#include "storage/snapshot/snapshot_writer.h"
#include "storage/snapshot/spare_snapshot.h"

namespace kvorum::storage {

// How much is written between two syncs. A single sync at the end would delay the log's syncs for
// long.
inline constexpr uint64_t kSnapshotSyncBytes = 4 << 20;

// Writes the next bytes of a snapshot's file, and syncs it exactly at each multiple of
// `sync_bytes`. So no later write touches a sector with synced bytes.
[[nodiscard]] absl::Status write_snapshot_bytes(File& file, uint64_t offset, std::string_view bytes,
                                                uint64_t sync_bytes = kSnapshotSyncBytes);

class SnapshotFile {
 public:
  // Begins `snapshot-<lsn>.tmp`, in place of one that was left behind; or overwrites the spare, if
  // one is given and still there. `files` outlives the result.
  [[nodiscard]] static absl::StatusOr<std::unique_ptr<SnapshotFile>> create(
      FileSystem& files, const std::string& directory, Lsn cut, const SpareSnapshot& spare = {});
  // Unless it was published: removes the temporary file, or leaves the spare as long as it was.
  ~SnapshotFile();
  SnapshotFile(const SnapshotFile&) = delete;
  SnapshotFile& operator=(const SnapshotFile&) = delete;

  // Appends. What is written is synced every `sync_bytes`, so that the disk is not flooded at the
  // end. After an error (kResourceExhausted: disk full) the snapshot is lost: destroy this.
  [[nodiscard]] absl::Status write(const std::vector<UnwrittenBlock>& blocks,
                                   uint64_t sync_bytes = kSnapshotSyncBytes);
  // Makes the contents durable. REQUIRES: the footer was written.
  [[nodiscard]] absl::Status sync();
  // Gives the file its name, `snapshot-<lsn>.kvs`, durably. REQUIRES: sync() was OK, the cut is
  // committed and durable in the log, and nothing was undone since.
  [[nodiscard]] absl::Status publish();

  [[nodiscard]] uint64_t bytes() const { return offset_; }
  // The name it has once published.
  [[nodiscard]] const std::string& path() const { return path_; }

 private:
  SnapshotFile(FileSystem& files, std::string directory, Lsn cut);
  absl::StatusOr<std::unique_ptr<File>> open(const SpareSnapshot& spare);
  absl::Status write_block(const UnwrittenBlock& block);
  absl::Status write_value(const LargeValue& value, uint64_t offset);

  FileSystem& files_;
  const std::string directory_;
  const std::string path_;
  std::string temporary_path_;
  uint64_t spare_bytes_ = 0;  // that the file had before; 0: it is a new one
  std::unique_ptr<File> file_;
  uint64_t offset_ = 0;
  uint64_t sync_bytes_ = kSnapshotSyncBytes;
  uint32_t next_number_ = 0;
  uint32_t seed_;
  bool footer_written_ = false;
  bool synced_ = false;
  bool published_ = false;
};

struct SnapshotName {
  Lsn lsn{0};  // of its cut
  std::string path;
  bool operator==(const SnapshotName&) const = default;
};

// Published snapshots of `directory`, oldest cut first, by name alone.
[[nodiscard]] absl::StatusOr<std::vector<SnapshotName>> list_snapshots(
    FileSystem& files, const std::string& directory);

// The name of a published snapshot, and that of one that arrives from another node, until it is
// whole.
[[nodiscard]] std::string snapshot_path(const std::string& directory, Lsn cut);
[[nodiscard]] std::string incoming_snapshot_path(const std::string& directory, Lsn cut);

// Temporary files of `directory`, of snapshots taken and received.
[[nodiscard]] absl::StatusOr<std::vector<std::string>> list_unfinished_snapshots(
    FileSystem& files, const std::string& directory);
// The temporary name of a snapshot that is published as `path`.
[[nodiscard]] std::string unfinished_name(const std::string& path);

}  // namespace kvorum::storage
