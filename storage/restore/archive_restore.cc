#include "storage/restore/archive_restore.h"

#include <algorithm>

#include "base/text.h"
#include "storage/archive/archive.h"
#include "storage/archive/snapshot_object.h"
#include "storage/disk/old_formats.h"
#include "storage/log/identity.h"
#include "storage/log/restored_membership.h"
#include "storage/restore/archive_point.h"

namespace kvorum::storage {
namespace {

class ArchiveRestore {
 public:
  ArchiveRestore(const ArchiveAccess& access, base::Progress& progress)
      : access_(access), progress_(progress), replay_(report_, progress) {}

  absl::Status load(const ArchiveRestoreOptions& options);
  // REQUIRES for both: load() was OK.
  absl::StatusOr<RestoredFiles> write_files(const std::string& to, const Incarnation& incarnation,
                                            uint64_t now_ms);
  RestoredData take_data() {
    RestoredData data = replay_.take_data();
    data.version = identity_.version;
    return data;
  }

 private:
  absl::Status begin_with_snapshot(const ArchivePoint& point);
  absl::Status load_snapshot(const ArchiveObject& object);
  absl::Status apply_log(const ArchivePoint& point);
  void note_unfinished_end(const ArchiveHistory& history);

  const ArchiveAccess& access_;
  base::Progress& progress_;
  RestoreReport report_;
  Replay replay_;
  Identity identity_;        // of the archived cluster
  bool standalone_ = false;  // at the point
};

absl::Status ArchiveRestore::load(const ArchiveRestoreOptions& options) {
  const auto catalog = read_archive_catalog(access_);
  if (!catalog.ok()) return catalog.status();
  const auto point =
      find_archive_point(access_, *catalog, options.history, options.until, progress_);
  if (absl::IsFailedPrecondition(point.status()) && options.advise_on_choice != nullptr) {
    return absl::FailedPreconditionError(
        base::concat(point.status().message(), options.advise_on_choice(*catalog)));
  }
  if (!point.ok()) return point.status();
  if (options.check_point != nullptr) {
    if (absl::Status status = options.check_point(*catalog, *point); !status.ok()) return status;
  }
  if (absl::Status status = begin_with_snapshot(*point); !status.ok()) return status;
  if (absl::Status status = apply_log(*point); !status.ok()) return status;
  report_.history = point->history->id;
  if (options.history.empty()) report_.history_warning = choice_text(*catalog, *point->history);
  report_.commit = report_.position.lsn;  // only committed records are archived
  report_.input_ends_early =
      report_.unix_ms < options.until.unix_ms.value_or(0) && !point->before_next;
  if (!options.until.lsn.has_value() && !point->before_next) note_unfinished_end(*point->history);
  return absl::OkStatus();
}

// A damaged snapshot is no loss as long as its span has an earlier one.
absl::Status ArchiveRestore::begin_with_snapshot(const ArchivePoint& point) {
  const ObjectList& snapshots = point.span->snapshots;
  for (auto each = snapshots.rbegin(); each != snapshots.rend(); ++each) {
    if ((*each)->from.lsn > point.lsn) continue;
    absl::Status status = load_snapshot(**each);
    if (!absl::IsDataLoss(status)) return status;
    report_.passed_over.emplace_back(base::view(status.message()));
  }
  const auto& spans = point.history->spans;
  const auto span = std::ranges::find(spans, point.span);
  return absl::DataLossError(base::concat(
      report_.passed_over.front(),
      span == spans.begin() ? "; there is no undamaged snapshot before it"
                            : last_whole_text(span[-1]->last().lsn, span[-1]->last_ms())));
}

absl::Status ArchiveRestore::load_snapshot(const ArchiveObject& object) {
  progress_.begin("restore: fetching the snapshot", object.bytes);
  ObjectFetcher fetcher(access_, {&object}, progress_);
  const auto path = fetcher.next();
  if (!path.ok()) return path.status();
  const auto reader = open_snapshot_object(access_.files, *path, object);
  if (!reader.ok()) return access_.with_object_path(object, *path, reader.status());
  const SnapshotInfo& info = (*reader)->info();
  identity_.version = object.writer.version;
  identity_.node = info.node;
  identity_.incarnation = info.incarnation;
  identity_.hash_seed = info.hash_seed;
  identity_.partition_count = kPartitionCount;
  standalone_ = object.writer.standalone;
  return access_.with_object_path(object, *path, replay_.begin_with(**reader));
}

absl::Status ArchiveRestore::apply_log(const ArchivePoint& point) {
  ObjectList logs;
  Lsn reached = report_.base;
  for (const ArchiveObject* object : point.span->logs) {
    if (reached >= point.lsn || object->to.lsn <= reached) continue;
    logs.push_back(object);
    reached = object->to.lsn;
  }
  progress_.begin("restore: the log", total_bytes(logs));
  ObjectFetcher fetcher(access_, logs, progress_);
  for (const ArchiveObject* object : logs) {
    absl::Status status = read_next_log(access_, fetcher, *object, [&](const auto& record) {
      if (record.header.lsn > report_.position.lsn) replay_.apply(record);
      return record.header.lsn < point.lsn;  // damage after the point does no harm
    });
    if (absl::IsDataLoss(status)) {
      return absl::DataLossError(
          base::concat(status.message(), last_whole_text(report_.position.lsn, report_.unix_ms)));
    }
    if (!status.ok()) return status;
    identity_.version = std::max(identity_.version, object->writer.version);
    standalone_ = object->writer.standalone;
  }
  return absl::OkStatus();
}

// Only a warning: this is what a machine leaves that is destroyed during an upload.
void ArchiveRestore::note_unfinished_end(const ArchiveHistory& history) {
  for (const UnfinishedObject& each : history.folder->unfinished()) {
    if (each.object.end().lsn <= history.tip().lsn) continue;
    report_.passed_over.push_back(base::concat(access_.shown(each.object),
                                               ": incomplete; it would have reached ",
                                               time_text(each.object.max_ms)));
  }
}

absl::StatusOr<RestoredFiles> ArchiveRestore::write_files(const std::string& to,
                                                          const Incarnation& incarnation,
                                                          uint64_t now_ms) {
  FileSystem& files = access_.files;
  replay_.note_origin(identity_, incarnation, now_ms);
  absl::Status status = replay_.write(files, to, incarnation, identity_.node, /*as_member=*/false);
  const bool has_options = identity_.version >= kMembershipOptionsVersion && !standalone_ &&
                           !replay_.membership().empty();
  if (status.ok() && has_options)
    status = save_restored_membership(files, to, replay_.membership());
  identity_.incarnation = incarnation;
  if (!status.ok()) return status;
  return RestoredFiles{report_, identity_};
}

}  // namespace

absl::StatusOr<RestoreReport> restore_archive(ArchiveStore& store, FileSystem& files,
                                              const ArchiveRestoreOptions& options,
                                              const std::string& to, const Incarnation& incarnation,
                                              base::Progress& progress) {
  if (absl::Status status = begin_restored_directory(files, to); !status.ok()) return status;
  const ArchiveAccess access{store, files, to};
  const auto restored = restore_archive_files(access, options, incarnation, progress);
  absl::Status status = restored.status();
  if (status.ok()) status = finish_restored_directory(files, to, restored->identity);
  progress.clear();
  if (status.ok()) return restored->report;
  remove_restored_directory(files, to).IgnoreError();
  return status;
}

absl::StatusOr<RestoredFiles> restore_archive_files(const ArchiveAccess& access,
                                                    const ArchiveRestoreOptions& options,
                                                    const Incarnation& incarnation,
                                                    base::Progress& progress) {
  ArchiveRestore restore(access, progress);
  if (absl::Status status = restore.load(options); !status.ok()) return status;
  return restore.write_files(access.scratch, incarnation, options.now_ms);
}

absl::StatusOr<RestoredData> restore_archive_data(const ArchiveAccess& access,
                                                  const ArchiveRestoreOptions& options,
                                                  base::Progress& progress) {
  ArchiveRestore restore(access, progress);
  if (absl::Status status = restore.load(options); !status.ok()) return status;
  return restore.take_data();
}

}  // namespace kvorum::storage
