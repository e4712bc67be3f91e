#include "storage/snapshot/spare_snapshot.h"

#include <utility>
#include <vector>

#include "base/check.h"
#include "base/text.h"
#include "storage/disk/whole_file.h"
#include "storage/snapshot/snapshot_file.h"

namespace kvorum::storage {

absl::StatusOr<SpareSnapshot> make_spare_snapshot(FileSystem& files, const std::string& directory,
                                                  const std::string& path) {
  const auto bytes = size_of_file(files, path);
  if (!bytes.ok()) return bytes.status();
  SpareSnapshot spare{unfinished_name(path), *bytes};
  if (spare.path == path) return spare;  // a spare that another one had displaced
  if (absl::Status status = files.rename(path, spare.path); !status.ok()) return status;
  if (absl::Status status = files.sync_directory(directory); !status.ok()) return status;
  return spare;
}

absl::StatusOr<SpareSnapshot> grow_spare_snapshot(FileSystem& files, const std::string& directory,
                                                  SpareSnapshot spare, uint64_t bytes) {
  const bool makes = spare.path.empty();
  if (makes) spare.path = unfinished_name(snapshot_path(directory, Lsn{0}));
  const auto file =
      makes ? create_anew(files, spare.path) : files.open(spare.path, OpenMode::kReadWrite);
  if (!file.ok()) return file.status();
  absl::Status status = (*file)->allocate(bytes);
  if (absl::IsResourceExhausted(status)) status = (*file)->truncate(bytes = spare.bytes);
  if (!status.ok()) return status;
  spare.bytes = bytes;
  return spare;
}

absl::StatusOr<SpareSnapshot> find_spare_snapshot(FileSystem& files, const std::string& directory) {
  const auto paths = list_unfinished_snapshots(files, directory);
  if (!paths.ok()) return paths.status();
  SpareSnapshot spare;
  for (const std::string& path : *paths) {
    const auto bytes = size_of_file(files, path);
    if (!bytes.ok()) return bytes.status();
    std::string superfluous = path;
    if (*bytes > spare.bytes) {
      superfluous = std::exchange(spare.path, path);
      spare.bytes = *bytes;
    }
    if (superfluous.empty()) continue;
    if (absl::Status status = files.remove(superfluous); !status.ok()) return status;
  }
  return spare;
}

}  // namespace kvorum::storage
