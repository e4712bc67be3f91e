#include "server/archive/archive_jobs.h"

#include <algorithm>
#include <utility>

#include "storage/archive/archive.h"
#include "storage/archive/origin.h"
#include "storage/archive/snapshot_object.h"
#include "storage/disk/whole_file.h"
#include "storage/log/segment.h"

namespace kvorum::server {
namespace {

using storage::ArchiveChain;
using storage::ArchiveObject;
using storage::ListedHours;
using storage::RecordMark;

absl::StatusOr<bool> log_has_record(storage::FileSystem& files, const storage::LogPlan& plan,
                                    const RecordMark& mark) {
  storage::LogReader::Slice slice;
  absl::StatusOr<bool> found = storage::LogReader(files, plan, mark.lsn).read_some(1, slice);
  if (!found.value_or(false)) return found;
  std::string_view bytes = slice.bytes;
  return RecordMark::of(storage::take_record(bytes).header) == mark;
}

// Other errors may come from the file that was to be uploaded.
bool is_failure_of_store(const absl::Status& status) {
  return absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status) ||
         absl::IsPermissionDenied(status) || absl::IsResourceExhausted(status);
}

}  // namespace

absl::StatusOr<storage::ArchiveFolder> ArchiveJobs::read_own_folder(
    const storage::Incarnation& incarnation, const OwnOrigin& origin, ListedHours listed) {
  auto folder = storage::read_archive_folder(access_, incarnation, listed);
  if (!folder.ok() || !origin.has_value()) return folder;
  absl::Status status = storage::put_missing_origin(*store_, *folder, *origin);
  if (!status.ok()) return status;
  return folder;
}

absl::StatusOr<ArchiveSurvey> ArchiveJobs::survey(const storage::LogPlan& plan, storage::Lsn oldest,
                                                  const OwnOrigin& origin) {
  const auto folder = read_own_folder(plan.incarnation, origin, ListedHours::kFewest);
  if (!folder.ok()) return folder.status();
  ArchiveSurvey found;
  found.has_objects = !folder->objects().empty();
  found.has_history = found.has_objects || origin.has_value();
  for (const storage::Continuation& each : storage::find_continuations(*folder)) {
    if (each.tip.lsn < oldest) {
      found.earlier.push_back(each);
    } else if (each.tip.lsn > plan.last.lsn) {
      found.later.push_back(each);
    } else if (!found.own.has_value()) {
      const absl::StatusOr<bool> own = log_has_record(access_.files, plan, each.tip);
      if (own.value_or(false)) found.own = each;
      if (is_gone_from_log(own.status())) {
        found.earlier.push_back(each);
      } else if (!own.ok()) {
        return own.status();
      }
    }
  }
  return found;
}

absl::StatusOr<ArchiveObject> ArchiveJobs::upload_snapshot(const SnapshotUpload& upload) {
  absl::Status status = check_room(upload.bytes, upload.room);
  if (!status.ok()) return status;
  const auto put = [&](const std::string& path) {
    return storage::put_snapshot(*store_, access_.files, path, upload.writer, upload.chain_end,
                                 upload.write_ms);
  };
  if (!make_copy(upload)) return put(upload.path);
  absl::StatusOr<ArchiveObject> object = put(copy_path());
  if (is_failure_of_store(object.status())) return object;
  remove_copy();
  // Damage has to be reported for the original.
  return absl::IsDataLoss(object.status()) ? put(upload.path) : object;
}

// Named like a download, so that a start removes it.
std::string ArchiveJobs::copy_path() const {
  return storage::join_path(access_.scratch, "snap-upload.kvs");
}

bool ArchiveJobs::make_copy(const SnapshotUpload& upload) {
  if (upload.may_compress && copy_source_ == upload.path) return true;
  remove_copy();
  const uint64_t most_bytes = upload.room / 4;  // the rest is for the log
  if (!upload.may_compress || most_bytes == 0) return false;
  copy_bytes_ = std::min(most_bytes, upload.bytes);
  const absl::Status status =
      storage::compress_snapshot(*store_, access_.files, upload.path, copy_path(), most_bytes);
  if (!status.ok()) {
    remove_copy();
    return false;
  }
  copy_source_ = upload.path;
  copy_bytes_ = storage::size_of_file(access_.files, copy_path()).value_or(most_bytes);
  return true;
}

void ArchiveJobs::remove_copy() {
  if (copy_bytes_ != 0) access_.files.remove(copy_path()).IgnoreError();
  copy_source_.clear();
  copy_bytes_ = 0;
}

absl::StatusOr<bool> ArchiveJobs::check_and_prune(const storage::Incarnation& incarnation,
                                                  storage::PruneRequest request,
                                                  const OwnOrigin& origin) {
  // The first round removes snapshots and runs, the second the objects behind those runs.
  constexpr int kRounds = 3;
  const RecordMark tip = request.tip;
  const auto has_tip = [&](const ArchiveChain& chain) {
    return std::ranges::count(chain.objects, tip, &ArchiveObject::end) != 0;
  };
  for (int round = 0; round < kRounds; ++round) {
    const auto folder = read_own_folder(
        incarnation, origin, round == 0 ? ListedHours::kSinceSnapshot : ListedHours::kFewest);
    if (!folder.ok()) return folder.status();
    // The notes go with the folder, if that is removed.
    std::erase_if(noted_histories_,
                  [&](const storage::Incarnation& other) { return !folder->ran_beside(other); });
    const auto own = std::ranges::find_if(folder->chains(), has_tip);
    const bool whole = own != folder->chains().end() && own->can_restore_tip();
    // Only this thread uploads this node's snapshots, so a newer one is that of a later leader. And
    // a second chain is that of a copy of this node.
    if (whole && own->spans.back().snapshots.back()->from.lsn <= tip.lsn &&
        std::ranges::count_if(folder->chains(), has_tip) == 1) {
      request.tip = own->tip;
      const absl::StatusOr<uint64_t> removed = storage::prune_archive(*store_, *folder, request);
      if (!removed.ok()) {
        // Without the right to delete, listings would grow for ever.
        storage::update_runs(*store_, *folder, tip).IgnoreError();
        return removed.status();
      }
      if (*removed != 0) continue;
    }
    absl::Status status = storage::update_runs(*store_, *folder, tip);
    if (!status.ok() && whole) return status;
    return whole;
  }
  return true;
}

absl::StatusOr<size_t> ArchiveJobs::note_other_histories(const storage::Incarnation& incarnation,
                                                         const OwnOrigin& origin) {
  const auto names = store_->list_folders();
  if (!names.ok()) return names.status();
  const bool has_folder = std::ranges::any_of(*names, [&](const std::string& name) {
    return storage::parse_archive_folder_name(name) == incarnation;
  });
  if (!has_folder) {
    noted_histories_.clear();
    return size_t{0};
  }
  size_t uploaded = 0;
  for (const std::string& name : *names) {
    const std::optional<storage::Incarnation> other = storage::parse_archive_folder_name(name);
    if (!other.has_value() || *other == incarnation || noted_histories_.contains(*other)) continue;
    if (origin.has_value() && origin->parent == *other) continue;  // it cannot replace its child
    const std::string note = storage::beside_name(*other);
    absl::Status status = store_->put(storage::archive_folder_name(incarnation), note, note);
    if (!status.ok()) return status;
    noted_histories_.insert(*other);
    ++uploaded;
  }
  return uploaded;
}

// A directory may be on the log's disk, also by mistake: its own may not be mounted.
absl::Status ArchiveJobs::check_room(uint64_t needed, uint64_t room) {
  if (directory_.empty()) return absl::OkStatus();
  const absl::Status status = access_.files.create_directory(directory_);
  return status.ok()
             ? Backup::check_room(access_.files, directory_, {access_.scratch, needed, room})
             : status;
}

}  // namespace kvorum::server
