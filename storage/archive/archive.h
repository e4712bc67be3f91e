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
#include "storage/archive/object_fetcher.h"
#include "storage/archive/pruning.h"

namespace kvorum::storage {

// A directory store or an rclone store. `writer_id`: see make_directory_store(); a reader needs
// none.
[[nodiscard]] std::unique_ptr<ArchiveStore> open_archive_store(FileSystem& files,
                                                               const ArchiveLocation& location,
                                                               uint32_t writer_id = 0);

// One listing, and one download for each place where two chains overlap.
[[nodiscard]] absl::StatusOr<ArchiveFolder> read_archive_folder(const ArchiveAccess& access,
                                                                const Incarnation& incarnation);

struct ArchiveCatalog {
  std::vector<ArchiveFolder> folders;
  std::vector<ArchiveHistory> histories;  // of all folders; not empty
};
// kNotFound: there is no archive, or nothing in it.
[[nodiscard]] absl::StatusOr<ArchiveCatalog> read_archive_catalog(const ArchiveAccess& access);

// Removes what pruning.h allows, and returns the number of objects. `folder` is out of date then.
[[nodiscard]] absl::StatusOr<uint64_t> prune_archive(ArchiveStore& store,
                                                     const ArchiveFolder& folder,
                                                     const PruneRequest& request);

// Reads the log object that `fetcher` has next, until `visit` returns false.
[[nodiscard]] absl::Status read_next_log(const ArchiveAccess& access, ObjectFetcher& fetcher,
                                         const ArchiveObject& object,
                                         absl::FunctionRef<bool(const RecordView&)> visit);

}  // namespace kvorum::storage
