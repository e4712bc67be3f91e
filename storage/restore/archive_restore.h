// Makes of an archive a data directory that founds a new cluster. Blocks, and holds the whole
// keyspace in memory; one thread. ArchiveStore::cancel() ends it at the next object.
#pragma once

#include <functional>
#include <string>

#include "absl/status/statusor.h"
#include "base/progress.h"
#include "storage/archive/object_fetcher.h"
#include "storage/log/identity.h"
#include "storage/restore/archive_point.h"
#include "storage/restore/point.h"
#include "storage/restore/replay.h"

namespace kvorum::storage {

struct ArchiveRestoreOptions {
  std::string history;  // an id or its beginning; empty: the one in use
  Point until;
  uint64_t now_ms = 0;  // Unix time, for the origin of the new cluster
  // May refuse the point, before any data is loaded.
  std::function<absl::Status(const ArchiveCatalog&, const ArchivePoint&)> check_point = nullptr;
  // Its text is added to the error that asks to choose a history.
  std::function<std::string(const ArchiveCatalog&)> advise_on_choice = nullptr;
};

// `incarnation`: of the new cluster; random. Downloads pass through `to`, which is empty after an
// error. kAlreadyExists: `to` is not empty. kNotFound: also if the archive is empty. kDataLoss
// names the last moment that is whole. Else as find_archive_point() and ArchiveStore.
[[nodiscard]] absl::StatusOr<RestoreReport> restore_archive(ArchiveStore& store, FileSystem& files,
                                                            const ArchiveRestoreOptions& options,
                                                            const std::string& to,
                                                            const Incarnation& incarnation,
                                                            base::Progress& progress);

struct RestoredFiles {
  RestoreReport report;
  Identity identity;  // for finish_restored_directory()
};

// The same into `access.scratch`, for a caller that begins, finishes and cleans up the directory.
[[nodiscard]] absl::StatusOr<RestoredFiles> restore_archive_files(
    const ArchiveAccess& access, const ArchiveRestoreOptions& options,
    const Incarnation& incarnation, base::Progress& progress);

// The same, but in memory.
[[nodiscard]] absl::StatusOr<RestoredData> restore_archive_data(
    const ArchiveAccess& access, const ArchiveRestoreOptions& options, base::Progress& progress);

}  // namespace kvorum::storage
