#include "server/engine/log/log_scan.h"

#include <algorithm>
#include <utility>

#include "storage/log/log_reader.h"

namespace kvorum::server {

using storage::Lsn;

struct LogScan::DiskJob {
  std::unique_ptr<storage::LogReader> reader;
  storage::LogReader::Slice slice;
  absl::Status status;
  bool busy = false;
  bool has_slice = false;
};

LogScan::Stop LogScan::read(Lsn last, absl::FunctionRef<bool(const storage::RecordView&)> visit) {
  // What was read ahead may not have been committed, and may be gone from the log by now.
  const uint64_t dropped = log_.undone_records() + log_.orphaned_records();
  if (std::exchange(dropped_records_, dropped) != dropped) forget_disk();
  bool goes_on = true;
  const auto take = [&](const storage::RecordView& record) {
    position_ = record.header.lsn;
    return goes_on = visit(record);
  };
  const RecentRecords& recent = log_.recent();
  while (goes_on && status_.ok() && position_ < last) {
    if (slice_read_ < slice_.size()) {
      std::string_view rest = std::string_view(slice_).substr(slice_read_);
      const storage::RecordView record = storage::take_record(rest);
      slice_read_ += record.bytes.size();
      take(record);
    } else if (position_ >= recent.base().lsn && position_ < recent.last().lsn) {
      if (job_ != nullptr) forget_disk();
      recent.for_each(position_, std::min(last, recent.last().lsn), std::ref(take));
    } else if (!take_slice()) {
      return status_.ok() ? Stop::kWaits : Stop::kFailed;
    }
  }
  if (!status_.ok()) return Stop::kFailed;
  return position_ < last ? Stop::kEnough : Stop::kAtEnd;
}

void LogScan::forget_disk() {
  job_ = nullptr;
  std::string().swap(slice_);
  slice_read_ = 0;
}

bool LogScan::take_slice() {
  if (job_ != nullptr && job_->busy) return false;
  if (job_ != nullptr && !job_->status.ok()) {
    status_ = std::exchange(job_->status, absl::OkStatus());
    return false;
  }
  if (job_ == nullptr || !job_->has_slice) {
    if (position_ < log_.wal().written().lsn) read_from_disk(position_.next());
    return false;
  }
  slice_.swap(job_->slice.bytes);
  slice_read_ = 0;
  job_->has_slice = false;
  const Lsn end = job_->slice.last.lsn;
  if (end < std::min(log_.recent().base().lsn, log_.wal().written().lsn))
    read_from_disk(end.next());
  return true;
}

void LogScan::read_from_disk(Lsn first) {
  constexpr size_t kSliceBytes = size_t{1} << 20;
  storage::LogPlan plan = log_.wal().plan(first);
  if (job_ == nullptr) {
    job_ = std::make_shared<DiskJob>();
    job_->reader =
        std::make_unique<storage::LogReader>(host_.file_system(), std::move(plan), first);
  } else {
    job_->reader->extend(std::move(plan));
  }
  job_->busy = true;
  host_.run(
      Lane::kBackground,
      [job = job_] {
        const absl::StatusOr<bool> read = job->reader->read_some(kSliceBytes, job->slice);
        job->status = read.status();
        job->has_slice = read.ok() && *read;
      },
      [job = job_] { job->busy = false; });
}

}  // namespace kvorum::server
