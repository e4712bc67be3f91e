#include "server/archive/archive_jobs.h"

#include <algorithm>
#include <utility>

#include "server/archive/idle_record.h"
#include "storage/archive/archive.h"
#include "storage/archive/origin.h"
#include "storage/archive/snapshot_object.h"
#include "storage/disk/whole_file.h"
#include "storage/log/segment.h"

namespace kvorum::server {
namespace {

using storage::ArchiveChain;
using storage::ArchiveObject;
using storage::RecordMark;

constexpr size_t kLogObjectBytes = 15 << 20, kLogSliceBytes = 512 << 10;

bool is_gone_from_log(const absl::Status& status) {
  return absl::IsNotFound(status) || absl::IsDataLoss(status);
}

absl::StatusOr<bool> log_has_record(storage::FileSystem& files, const storage::LogPlan& plan,
                                    const RecordMark& mark) {
  storage::LogReader::Slice slice;
  absl::StatusOr<bool> found = storage::LogReader(files, plan, mark.lsn).read_some(1, slice);
  if (!found.value_or(false)) return found;
  std::string_view bytes = slice.bytes;
  return RecordMark::of(storage::take_record(bytes).header) == mark;
}

}  // namespace

absl::StatusOr<storage::ArchiveFolder> ArchiveJobs::read_own_folder(
    const storage::Incarnation& incarnation, const OwnOrigin& origin) {
  auto folder = storage::read_archive_folder(access_, incarnation);
  if (!folder.ok() || !origin.has_value()) return folder;
  const absl::Status status = storage::put_missing_origin(*store_, *folder, *origin);
  if (!status.ok()) return status;
  return folder;
}

absl::StatusOr<ArchiveSurvey> ArchiveJobs::survey(const storage::LogPlan& plan, storage::Lsn oldest,
                                                  const OwnOrigin& origin) {
  // A crash may have left downloads. At later surveys the other thread may be using some.
  if (!std::exchange(removed_downloads_, true)) {
    access_.remove_downloads([](std::string_view) { return true; });
  }
  const auto folder = read_own_folder(plan.incarnation, origin);
  if (!folder.ok()) return folder.status();
  ArchiveSurvey found;
  found.has_history = !folder->objects().empty() || origin.has_value();
  for (const storage::Continuation& each : storage::find_continuations(*folder)) {
    if (each.tip.lsn < oldest) {
      found.earlier.push_back(each);
    } else if (!found.own.has_value() && each.tip.lsn <= plan.last.lsn) {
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

absl::StatusOr<LogProgress> ArchiveJobs::upload_log(const LogUpload& upload) {
  if (std::exchange(after_, upload.after) != upload.after) {
    builder_.reset();
    unconfirmed_.reset();
  }
  if (!unconfirmed_.has_value()) {
    if (const absl::Status status = read_records(upload); !status.ok()) {
      reader_ = nullptr;
      builder_.reset();
      return is_gone_from_log(status) ? absl::OutOfRangeError(status.message()) : status;
    }
    if (!has_writes_ && !upload.flush && builder_->bytes() < kLogObjectBytes) {
      return LogProgress{.last = builder_->last().lsn};
    }
    unconfirmed_ = std::move(*builder_).finish(upload.writer);
    builder_.reset();
  }
  const ArchiveObject object = unconfirmed_->object;
  absl::Status status = check_room(object.bytes, upload.room);
  if (status.ok()) status = store_->put(object.folder(), object.name(), unconfirmed_->bytes);
  if (!status.ok()) return status;
  unconfirmed_.reset();
  return LogProgress{object.to.lsn, object, has_writes_,
                     may_have_lost_objects(object, upload.now_us)};
}

// A put succeeds in an emptied store too, and a listing is too expensive to follow each one.
bool ArchiveJobs::may_have_lost_objects(const ArchiveObject& newest, int64_t now_us) {
  constexpr int64_t kRemoteProbeUs = 300'000'000;
  if (now_us < next_probe_us_) return false;
  if (store_->downloads()) next_probe_us_ = now_us + kRemoteProbeUs;
  const bool unproven = !witness_.has_value() || is_missing(*witness_);
  if (unproven || newest.bytes <= witness_->bytes) witness_ = newest;
  return unproven;
}

// False if the store does not answer: the next put reports that.
bool ArchiveJobs::is_missing(const ArchiveObject& object) {
  const std::string name = object.name();
  const auto directory =
      store_->fetch(object.folder(), {&name, 1}, access_.scratch, [](uint64_t) {});
  const bool missing =
      directory.ok() &&
      storage::size_of_file(access_.files, storage::join_path(*directory, name)).value_or(0) !=
          object.bytes;
  if (store_->downloads())
    access_.files.remove(storage::join_path(access_.scratch, name)).IgnoreError();
  return missing;
}

absl::Status ArchiveJobs::read_records(const LogUpload& upload) {
  if (!builder_.has_value()) {
    builder_.emplace(upload.after);
    builder_->reserve(kLogObjectBytes + kLogSliceBytes);  // growing would need twice the memory
    has_writes_ = false;
  }
  const storage::Lsn first = builder_->last().lsn.next();
  const bool only_grown = std::exchange(truncations_, upload.truncations) == upload.truncations;
  if (reader_ != nullptr && reader_->next() == first && only_grown) {
    reader_->extend(upload.plan);
  } else {
    reader_ = std::make_unique<storage::LogReader>(access_.files, upload.plan, first);
  }
  storage::LogReader::Slice slice;
  while (builder_->bytes() < kLogObjectBytes) {
    const absl::StatusOr<bool> more = reader_->read_some(kLogSliceBytes, slice);
    if (!more.ok()) return more.status();
    if (!*more) break;
    for (std::string_view rest = slice.bytes; !rest.empty();) {
      const storage::RecordView record = storage::take_record(rest);
      has_writes_ = has_writes_ || !is_idle_record(record);
      builder_->add(record);
    }
  }
  if (builder_->empty()) return absl::NotFoundError("the log does not go back that far");
  // It would keep a buffer as large as the largest record.
  if (builder_->bytes() > 2 * kLogObjectBytes) reader_ = nullptr;
  return absl::OkStatus();
}

absl::StatusOr<ArchiveObject> ArchiveJobs::upload_snapshot(const SnapshotUpload& upload) {
  const absl::Status status = check_room(upload.bytes, upload.room);
  if (!status.ok()) return status;
  return storage::put_snapshot(*store_, access_.files, upload.path, upload.writer, upload.chain_end,
                               upload.write_ms);
}

absl::StatusOr<bool> ArchiveJobs::check_and_prune(const storage::Incarnation& incarnation,
                                                  storage::PruneRequest request,
                                                  const OwnOrigin& origin) {
  const auto folder = read_own_folder(incarnation, origin);
  if (!folder.ok()) return folder.status();
  const auto has_tip = [&](const ArchiveChain& chain) {
    return std::ranges::count(chain.objects, request.tip, &ArchiveObject::end) != 0;
  };
  const auto own = std::ranges::find_if(folder->chains(), has_tip);
  if (own == folder->chains().end() || !own->can_restore_tip()) return false;
  // Only this thread uploads this node's snapshots, so a newer one is that of a later leader. And a
  // second chain is that of a copy of this node.
  if (own->spans.back().snapshots.back()->from.lsn > request.tip.lsn ||
      std::ranges::count_if(folder->chains(), has_tip) != 1) {
    return true;
  }
  request.tip = own->tip;
  const absl::StatusOr<uint64_t> removed = storage::prune_archive(*store_, *folder, request);
  if (!removed.ok()) return removed.status();
  return true;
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
