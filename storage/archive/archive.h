// Opens, lists and prunes an archive: the calls that join the pure catalog to a store. Blocks; one
// thread at a time.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "base/progress.h"
#include "storage/archive/catalog.h"
#include "storage/archive/history.h"
#include "storage/archive/location.h"
#include "storage/archive/log_object.h"
#include "storage/archive/object_fetcher.h"
#include "storage/archive/pruning.h"

namespace kvorum::storage {

// A directory store or an rclone store. `writer_id`: see make_directory_store(); a reader needs
// none.
[[nodiscard]] std::unique_ptr<ArchiveStore> open_archive_store(FileSystem& files,
                                                               const ArchiveLocation& location,
                                                               uint32_t writer_id = 0);

// Which hours are listed although they have runs. Only a listing shows that an object is lost.
enum class ListedHours : uint8_t { kFewest, kSinceSnapshot, kAll };

// A few listings, and one download for each place where two chains overlap.
[[nodiscard]] absl::StatusOr<ArchiveFolder> read_archive_folder(
    const ArchiveAccess& access, const Incarnation& incarnation,
    ListedHours listed = ListedHours::kFewest);

struct ArchiveCatalog {
  std::vector<ArchiveFolder> folders;
  std::vector<ArchiveHistory> histories;  // of all folders; not empty
};
// kNotFound: there is no archive, or nothing in it.
[[nodiscard]] absl::StatusOr<ArchiveCatalog> read_archive_catalog(
    const ArchiveAccess& access, ListedHours listed = ListedHours::kFewest);

// Removes what pruning.h allows, and returns the number of objects. `folder` is out of date then.
// Of a run it removes only the name, so the objects go when the folder is read and pruned again.
[[nodiscard]] absl::StatusOr<uint64_t> prune_archive(ArchiveStore& store,
                                                     const ArchiveFolder& folder,
                                                     const PruneRequest& request);

// Brings the runs of the listed hours before that of `tip` up to date, and removes empty folders.
// REQUIRES: `tip` was uploaded before the folder was read.
[[nodiscard]] absl::Status update_runs(ArchiveStore& store, const ArchiveFolder& folder,
                                       const RecordMark& tip);

// The objects that `run` stands for, up to the first one that is missing.
[[nodiscard]] absl::StatusOr<std::vector<ArchiveObject>> list_run(ArchiveStore& store,
                                                                  const ArchiveObject& run);

// kDataLoss for the objects of `run` that are missing after the record `last`.
[[nodiscard]] absl::Status missing_in_run(const ArchiveStore& store, const ArchiveObject& run,
                                          Lsn last);

// Opens the log object that `fetcher` has next. REQUIRES: it is no run.
[[nodiscard]] absl::StatusOr<std::unique_ptr<LogObjectReader>> open_next_log(
    const ArchiveAccess& access, ObjectFetcher& fetcher, const ArchiveObject& object);

// Reads the log object or run that `fetcher` has next, until `visit` returns false.
[[nodiscard]] absl::Status read_next_log(const ArchiveAccess& access, ObjectFetcher& fetcher,
                                         const ArchiveObject& object,
                                         absl::FunctionRef<bool(const RecordView&)> visit);

}  // namespace kvorum::storage
