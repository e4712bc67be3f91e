// A snapshot in an archive: the node's file, compressed or not, under a longer name. Blocks on the
// disk; any thread.
#pragma once

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "storage/archive/object_name.h"
#include "storage/archive/store.h"
#include "storage/disk/file_system.h"
#include "storage/snapshot/snapshot_reader.h"

namespace kvorum::storage {

// Checks every block of the file, as pruning will rely on it, and uploads it. `chain_end`: the
// newest record that the caller knows to be both in its own log and in the archive; zeros for none.
// `write_ms`: the time of the last write in the archived log, if known.
// REQUIRES: the file is not reused meanwhile. kDataLoss: it is damaged. Else as ArchiveStore.
[[nodiscard]] absl::StatusOr<ArchiveObject> put_snapshot(ArchiveStore& store, FileSystem& files,
                                                         const std::string& path,
                                                         const ArchiveWriter& writer,
                                                         const RecordMark& chain_end,
                                                         uint64_t write_ms = 0);

// Writes a compressed copy of the file, which put_snapshot() takes too. The caller removes it, also
// after an error. kResourceExhausted: it would be larger than `most_bytes`.
[[nodiscard]] absl::Status compress_snapshot(const ArchiveStore& store, FileSystem& files,
                                             const std::string& path, const std::string& copy,
                                             uint64_t most_bytes);

// Opens a fetched snapshot. kDataLoss: it is damaged, or is not what `object` says.
[[nodiscard]] absl::StatusOr<std::unique_ptr<SnapshotReader>> open_snapshot_object(
    FileSystem& files, const std::string& path, const ArchiveObject& object);

}  // namespace kvorum::storage
