#include "storage/archive/archive.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/text.h"
#include "storage/archive/directory_store.h"
#include "storage/archive/rclone_store.h"
#include "storage/archive/runs.h"
#include "storage/disk/cluster_version.h"

namespace kvorum::storage {
namespace {

// Bounds the memory for names, and the time of one call.
constexpr size_t kRemovalsPerCall = 2000;

absl::StatusOr<RecordMark> read_mark_in(const ArchiveAccess& access, const ArchiveObject& object,
                                        Lsn lsn) {
  if (object.is_run()) {
    const auto objects = list_run(access.store, object);
    if (!objects.ok()) return objects.status();
    for (const ArchiveObject& each : *objects) {
      if (lsn <= each.to.lsn) return read_mark_in(access, each, lsn);
    }
    return RecordMark{};
  }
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

absl::Status list_history(ArchiveStore& store, ListedHours listed, ArchiveFolder& folder) {
  using Depth = ArchiveStore::Depth;
  const std::string history = archive_folder_name(folder.incarnation());
  const auto list_below = [&](std::string_view path) {
    return store.list(base::concat(history, "/", path), Depth::kFolder,
                      [&](std::string_view name, uint64_t bytes) {
                        folder.add(base::concat(path, "/", name), bytes);
                      });
  };
  absl::Status status = listed == ListedHours::kAll ? absl::OkStatus() : list_below(kLogFolder);
  if (!status.ok()) return status;
  const bool has_runs = std::ranges::any_of(
      folder.hours(), [](const auto& each) { return !each.second.runs.empty(); });
  status = store.list(history, has_runs ? Depth::kFolder : Depth::kTree,
                      [&](std::string_view path, uint64_t bytes) { folder.add(path, bytes); });
  if (!status.ok() || !has_runs) return status;
  uint64_t first_listed = listed == ListedHours::kSinceSnapshot ? 0 : UINT64_MAX;
  for (const ArchiveObject& each : folder.objects()) {
    if (each.is_snapshot()) first_listed = std::max(first_listed, hour_of(each.from));
  }
  for (const auto& [hour, found] : folder.hours()) {
    if (!found.has_folder || !status.ok()) continue;
    if (hour < first_listed && are_whole_runs(found.runs)) {
      folder.use_runs(hour);
    } else {
      status = list_below(hour_folder_name(hour));
    }
  }
  return status;
}

absl::Status read_folder_once(const ArchiveAccess& access, ListedHours listed, Lsn last,
                              ArchiveFolder& folder) {
  folder = ArchiveFolder(folder.incarnation());
  if (absl::Status status = list_history(access.store, listed, folder); !status.ok()) return status;
  folder.forget_objects_after(last);
  return folder.link(
      [&](const ArchiveObject& object, Lsn lsn) { return read_mark_in(access, object, lsn); });
}

// Removes objects with few calls. After an error it does nothing.
class Removals {
 public:
  explicit Removals(ArchiveStore& store) : store_(store) {}

  void add(const std::string& folder, std::string name) {
    if (folder != folder_ || names_.size() == kRemovalsPerCall) flush().IgnoreError();
    folder_ = folder;
    names_.push_back(std::move(name));
  }
  // Returns the number of all objects removed so far.
  absl::StatusOr<uint64_t> flush() {
    if (status_.ok() && !names_.empty()) status_ = store_.remove(folder_, names_);
    count_ += std::exchange(names_, {}).size();
    if (!status_.ok()) return status_;
    return count_;
  }

 private:
  ArchiveStore& store_;
  std::string folder_;
  std::vector<std::string> names_;
  uint64_t count_ = 0;
  absl::Status status_;
};

absl::Status read_run(const ArchiveAccess& access, ObjectFetcher& outer, const ArchiveObject& run,
                      absl::FunctionRef<bool(const RecordView&)> visit) {
  outer.skip_run();
  const auto objects = list_run(access.store, run);
  if (!objects.ok()) return objects.status();
  ObjectList list;
  for (const ArchiveObject& each : *objects) list.push_back(&each);
  base::Progress hidden(false);
  ObjectFetcher fetcher(access, list, hidden);
  uint64_t bytes = 0;
  for (const ArchiveObject& each : *objects) {
    bool goes_on = true;
    absl::Status status = read_next_log(
        access, fetcher, each, [&](const RecordView& record) { return goes_on = visit(record); });
    if (!status.ok() || !goes_on || each.to == run.to) return status;
    outer.reach(bytes += each.bytes);
  }
  const RecordMark& last = objects->empty() ? run.from : objects->back().to;
  return missing_in_run(access.store, run, last.lsn);
}

}  // namespace

std::unique_ptr<ArchiveStore> open_archive_store(FileSystem& files, const ArchiveLocation& location,
                                                 uint32_t writer_id) {
  if (location.remote) return make_rclone_store(files, location);
  return make_directory_store(files, location.text, writer_id);
}

absl::StatusOr<ArchiveFolder> read_archive_folder(const ArchiveAccess& access,
                                                  const Incarnation& incarnation,
                                                  ListedHours listed) {
  ArchiveFolder folder(incarnation);
  absl::Status status = read_folder_once(access, listed, Lsn::max(), folder);
  if (!status.ok()) return status;
  const bool diverged = has_diverged(folder);
  if (!diverged && std::ranges::all_of(folder.chains(), &ArchiveChain::can_restore_tip))
    return folder;
  // A listing can miss an object that is uploaded meanwhile, and yet show a later one. All objects
  // up to the newest that it has shown were there before a second listing begins.
  const Lsn last = std::ranges::max_element(folder.chains(), {}, &ArchiveChain::tip)->tip.lsn;
  status = read_folder_once(access, diverged ? ListedHours::kAll : listed, last, folder);
  if (!status.ok()) return status;
  return folder;
}

absl::StatusOr<ArchiveCatalog> read_archive_catalog(const ArchiveAccess& access,
                                                    ListedHours listed) {
  auto names = access.store.list_folders();
  if (!names.ok()) return names.status();
  std::ranges::sort(*names);
  ArchiveCatalog catalog;
  for (const std::string& name : *names) {
    const auto incarnation = parse_archive_folder_name(name);
    if (!incarnation.has_value()) continue;
    auto folder = read_archive_folder(access, *incarnation, listed);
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
  Removals removals(store);
  for (const UnfinishedObject& each : obsolete_uploads(folder, request))
    removals.add(each.object.folder(), each.name);
  for (const ObjectList& step : plan_pruning(folder, request)) {
    for (const ArchiveObject* object : step) removals.add(object->folder(), object->name());
    removals.flush().IgnoreError();
  }
  return removals.flush();
}

absl::Status update_runs(ArchiveStore& store, const ArchiveFolder& folder, const RecordMark& tip) {
  auto plan = plan_runs(folder);
  Removals outdated(store);
  for (const auto& [hour, found] : folder.hours()) {
    if (found.by_runs || hour >= hour_of(tip)) continue;
    for (const ArchiveObject& run : found.runs) {
      if (std::erase(plan[hour], run) == 0) outdated.add(run.folder(), run.name());
    }
    for (const ArchiveObject& run : plan[hour]) {
      absl::Status status = store.put(run.folder(), run.name(), run.name() + "\n");
      if (!status.ok()) return status;
    }
    if (found.has_folder && !found.has_objects)
      store.remove_folder(archive_folder_name(folder.incarnation()) + "/" + hour_folder_name(hour));
  }
  return outdated.flush().status();
}

absl::StatusOr<std::vector<ArchiveObject>> list_run(ArchiveStore& store, const ArchiveObject& run) {
  const std::string hour = hour_folder_name(hour_of(run.to));
  ArchiveFolder folder(run.writer.incarnation);
  absl::Status status =
      store.list(archive_folder_name(folder.incarnation()) + "/" + hour,
                 ArchiveStore::Depth::kFolder, [&](std::string_view name, uint64_t bytes) {
                   folder.add(base::concat(hour, "/", name), bytes);
                 });
  if (!status.ok()) return status;
  return objects_of_run(run, folder.objects());
}

absl::Status missing_in_run(const ArchiveStore& store, const ArchiveObject& run, Lsn last) {
  return absl::DataLossError(base::concat(
      store.shown(), ": the log after lsn ", last.value(), " is missing in ",
      archive_folder_name(run.writer.incarnation), "/", hour_folder_name(hour_of(run.to))));
}

absl::StatusOr<std::unique_ptr<LogObjectReader>> open_next_log(const ArchiveAccess& access,
                                                               ObjectFetcher& fetcher,
                                                               const ArchiveObject& object) {
  const auto path = fetcher.next();
  if (!path.ok()) return path.status();
  return LogObjectReader::open(access.files, *path, object, access.shown(object));
}

absl::Status read_next_log(const ArchiveAccess& access, ObjectFetcher& fetcher,
                           const ArchiveObject& object,
                           absl::FunctionRef<bool(const RecordView&)> visit) {
  if (object.is_run()) return read_run(access, fetcher, object, visit);
  const auto reader = open_next_log(access, fetcher, object);
  if (!reader.ok()) return reader.status();
  while (true) {
    const auto record = (*reader)->next();
    if (!record.ok()) return record.status();
    if (*record == nullptr || !visit(**record)) return absl::OkStatus();
  }
}

}  // namespace kvorum::storage
