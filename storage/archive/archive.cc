#include "storage/archive/archive.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/text.h"
#include "storage/archive/directory_store.h"
#include "storage/archive/log_object.h"
#include "storage/archive/rclone_store.h"
#include "storage/disk/cluster_version.h"

namespace kvorum::storage {
namespace {

// Bounds the memory for names, and the time of one call.
constexpr size_t kRemovalsPerCall = 2000;

absl::StatusOr<RecordMark> read_mark_in(const ArchiveAccess& access, const ArchiveObject& object,
                                        Lsn lsn) {
  base::Progress hidden(false);
  ObjectFetcher fetcher(access, {&object}, hidden);
  RecordMark mark;
  absl::Status status = read_next_log(access, fetcher, object, [&](const RecordView& record) {
    if (record.header.lsn == lsn) mark = RecordMark::of(record.header);
    return record.header.lsn < lsn;
  });
  const bool unreadable = absl::IsDataLoss(status) || object.writer.version > newest_version();
  if (!status.ok() && !unreadable) return status;
  return mark;
}

}  // namespace

std::unique_ptr<ArchiveStore> open_archive_store(FileSystem& files, const ArchiveLocation& location,
                                                 uint32_t writer_id) {
  if (location.remote) return make_rclone_store(files, location);
  return make_directory_store(files, location.text, writer_id);
}

absl::StatusOr<ArchiveFolder> read_archive_folder(const ArchiveAccess& access,
                                                  const Incarnation& incarnation) {
  ArchiveFolder folder(incarnation);
  absl::Status status = access.store.list(
      archive_folder_name(incarnation),
      [&folder](std::string_view name, uint64_t bytes) { folder.add(name, bytes); });
  if (!status.ok()) return status;
  status = folder.link(
      [&](const ArchiveObject& object, Lsn lsn) { return read_mark_in(access, object, lsn); });
  if (!status.ok()) return status;
  return folder;
}

absl::StatusOr<ArchiveCatalog> read_archive_catalog(const ArchiveAccess& access) {
  auto names = access.store.list_folders();
  if (!names.ok()) return names.status();
  std::ranges::sort(*names);
  ArchiveCatalog catalog;
  for (const std::string& name : *names) {
    const auto incarnation = parse_archive_folder_name(name);
    if (!incarnation.has_value()) continue;
    auto folder = read_archive_folder(access, *incarnation);
    if (!folder.ok()) return folder.status();
    catalog.folders.push_back(*std::move(folder));
  }
  for (const ArchiveFolder& folder : catalog.folders) {
    for (ArchiveHistory& each : find_histories(folder))
      catalog.histories.push_back(std::move(each));
  }
  if (!catalog.histories.empty()) return catalog;
  return absl::NotFoundError(
      base::concat(access.store.shown(), ": not an archive of kvorum, or an empty one"));
}

absl::StatusOr<uint64_t> prune_archive(ArchiveStore& store, const ArchiveFolder& folder,
                                       const PruneRequest& request) {
  const std::string folder_name = archive_folder_name(folder.incarnation());
  uint64_t removed = 0;
  std::vector<std::string> names = obsolete_uploads(folder, request);
  const auto remove_names = [&] {
    if (names.empty()) return absl::OkStatus();
    removed += names.size();
    return store.remove(folder_name, std::exchange(names, {}));
  };
  for (const ObjectList& step : plan_pruning(folder, request)) {
    for (const ArchiveObject* object : step) {
      names.push_back(object->name());
      if (names.size() < kRemovalsPerCall && object != step.back()) continue;
      if (absl::Status status = remove_names(); !status.ok()) return status;
    }
  }
  if (absl::Status status = remove_names(); !status.ok()) return status;
  return removed;
}

absl::Status read_next_log(const ArchiveAccess& access, ObjectFetcher& fetcher,
                           const ArchiveObject& object,
                           absl::FunctionRef<bool(const RecordView&)> visit) {
  const auto path = fetcher.next();
  if (!path.ok()) return path.status();
  const auto reader = LogObjectReader::open(access.files, *path, object, access.shown(object));
  if (!reader.ok()) return reader.status();
  while (true) {
    const auto record = (*reader)->next();
    if (!record.ok()) return record.status();
    if (*record == nullptr || !visit(**record)) return absl::OkStatus();
  }
}

}  // namespace kvorum::storage
