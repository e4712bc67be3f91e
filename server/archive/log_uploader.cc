#include "server/archive/log_uploader.h"

#include <algorithm>
#include <utility>

#include "server/archive/idle_record.h"
#include "storage/disk/whole_file.h"
#include "storage/log/segment.h"

namespace kvorum::server {
namespace {

using storage::ArchiveObject;

constexpr size_t kLogObjectBytes = 15 << 20, kLogSliceBytes = 512 << 10;

// The first limit bounds memory, the second the time to make or search an object.
bool is_full(const storage::LogObjectBuilder& builder) {
  return builder.bytes() >= kLogObjectBytes || builder.plain_bytes() >= (256 << 20);
}

}  // namespace

absl::StatusOr<LogProgress> LogUploader::upload_next(const LogUpload& upload) {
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
    if (!has_writes_ && !upload.flush && !is_full(*builder_)) {
      return LogProgress{.last = builder_->last().lsn};
    }
    unconfirmed_ = std::move(*builder_).finish(upload.writer.uptime_ms);
    unconfirmed_->object.is_flat = upload.flat;
    builder_.reset();
  }
  const ArchiveObject object = unconfirmed_->object;
  absl::Status status = jobs_.check_room(object.bytes, upload.room);
  if (status.ok()) status = access_.store.put(object.folder(), object.name(), unconfirmed_->bytes);
  if (!status.ok()) return status;
  const uint64_t plain_bytes = std::exchange(unconfirmed_, {})->plain_bytes;
  return LogProgress{object.to.lsn, object, has_writes_,
                     may_have_lost_objects(object, upload.now_us), plain_bytes};
}

// A put succeeds in an emptied store too, and a listing is too expensive to follow each one.
bool LogUploader::may_have_lost_objects(const ArchiveObject& newest, int64_t now_us) {
  constexpr int64_t kRemoteProbeUs = 300'000'000;
  if (now_us < next_probe_us_) return false;
  if (access_.store.downloads()) next_probe_us_ = now_us + kRemoteProbeUs;
  const bool unproven = !witness_.has_value() || is_missing(*witness_);
  if (unproven || newest.bytes <= witness_->bytes) witness_ = newest;
  return unproven;
}

// False if the store does not answer: the next put reports that.
bool LogUploader::is_missing(const ArchiveObject& object) {
  const std::string name = object.name();
  const auto directory =
      access_.store.fetch(object.folder(), {&name, 1}, access_.scratch, [](uint64_t) {});
  const bool missing =
      directory.ok() &&
      storage::size_of_file(access_.files, storage::join_path(*directory, name)).value_or(0) !=
          object.bytes;
  if (access_.store.downloads())
    access_.files.remove(storage::join_path(access_.scratch, name)).IgnoreError();
  return missing;
}

absl::Status LogUploader::read_records(const LogUpload& upload) {
  if (!builder_.has_value() || !upload.borrowed.empty()) {
    builder_.emplace(upload.after, upload.writer);
    builder_->reserve(kLogObjectBytes + 2 * kLogSliceBytes);  // growing would need twice the memory
    has_writes_ = false;
  }
  if (!upload.borrowed.empty()) {
    add_records(upload.borrowed);
    return absl::OkStatus();
  }
  const storage::Lsn first = builder_->last().lsn.next();
  const bool only_grown = std::exchange(truncations_, upload.truncations) == upload.truncations;
  if (reader_ != nullptr && reader_->next() == first && only_grown) {
    reader_->extend(upload.plan);
  } else {
    reader_ = std::make_unique<storage::LogReader>(access_.files, upload.plan, first);
  }
  storage::LogReader::Slice slice;
  size_t largest = 0;
  while (!is_full(*builder_)) {
    const absl::StatusOr<bool> more = reader_->read_some(kLogSliceBytes, slice);
    if (!more.ok()) return more.status();
    if (!*more) break;
    largest = std::max(largest, slice.bytes.size());
    add_records(slice.bytes);
  }
  if (builder_->empty()) return absl::NotFoundError("the log does not go back that far");
  // It would keep a buffer as large as the largest record.
  if (largest > kLogObjectBytes) reader_ = nullptr;
  return absl::OkStatus();
}

void LogUploader::add_records(std::string_view records) {
  while (!records.empty()) {
    const storage::RecordView record = storage::take_record(records);
    has_writes_ = has_writes_ || !is_idle_record(record);
    builder_->add(record);
  }
}

}  // namespace kvorum::server
