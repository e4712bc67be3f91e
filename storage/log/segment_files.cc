#include "storage/log/segment_files.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "storage/disk/whole_file.h"
#include "storage/log/recovery.h"
#include "storage/log/segment.h"

namespace kvorum::storage {

absl::Status RetireJob::retire() {
  // Not found: an earlier try that failed half way got rid of it.
  for (const uint64_t segment : recycle_) {
    absl::Status status = files_->rename(join_path(directory_, segment_file_name(segment)),
                                         join_path(directory_, spare_file_name(segment)));
    if (!status.ok() && !absl::IsNotFound(status)) return status;
  }
  if (absl::Status status = remove(remove_, segment_file_name); !status.ok()) return status;
  if (absl::Status status = remove(remove_spares_, spare_file_name); !status.ok()) return status;
  // Make the new names durable before a spare is renamed again: no file is ever seen under two
  // names.
  return files_->sync_directory(directory_);
}

absl::Status RetireJob::remove(const std::vector<uint64_t>& numbers,
                               std::string (*file_name)(uint64_t)) {
  for (const uint64_t number : numbers) {
    absl::Status status = files_->remove(join_path(directory_, file_name(number)));
    if (!status.ok() && !absl::IsNotFound(status)) return status;
  }
  return absl::OkStatus();
}

SegmentFiles::SegmentFiles(FileSystem& files, std::string directory, const RecoveredLog& recovered)
    : files_(files), directory_(std::move(directory)), leftovers_(recovered.leftovers) {
  for (const RecoveredLog::Segment& segment : recovered.segments) {
    add({segment.number, segment.first_lsn, segment.end, segment.file_bytes});
  }
}

absl::Status SegmentFiles::add_spares(const std::vector<uint64_t>& numbers) {
  for (const uint64_t number : numbers) {
    const auto bytes = size_of_file(files_, join_path(directory_, spare_file_name(number)));
    if (!bytes.ok()) return bytes.status();
    spares_.push_back({number, *bytes});
  }
  return absl::OkStatus();
}

void SegmentFiles::add(const Segment& segment) {
  CHECK(segments_.empty() || segments_.back().number < segment.number)
      << "a segment that is listed twice would be retired while it is in use";
  segments_.push_back(segment);
}

void SegmentFiles::abandon_segments() {
  for (const Segment& segment : segments_) leftovers_.push_back(segment.number);
  segments_.clear();
}

std::optional<uint64_t> SegmentFiles::lend_spare(size_t left) {
  size_t available = 0;
  Spare* last = nullptr;
  for (Spare& spare : spares_) {
    if (spare.lent) continue;
    ++available;
    last = &spare;
  }
  if (available <= left) return std::nullopt;
  last->lent = true;
  return last->number;
}

void SegmentFiles::settle_spares(std::optional<uint64_t> unused,
                                 std::optional<uint64_t> also_unused) {
  std::erase_if(spares_, [&](const Spare& spare) {
    return spare.lent && spare.number != unused && spare.number != also_unused;
  });
  for (Spare& spare : spares_) spare.lent = false;
}

std::vector<Lsn> SegmentFiles::limits() const {
  std::vector<Lsn> result(segments_.size());
  Lsn limit{UINT64_MAX};
  for (size_t i = segments_.size(); i > 0; --i) {
    result[i - 1] = limit;
    limit = std::min(limit, segments_[i - 1].first_lsn);
  }
  return result;
}

// Oldest first, so that the log stays in one piece.
size_t SegmentFiles::retirable(Lsn lsn, uint64_t keep_bytes) const {
  const std::vector<Lsn> limit = limits();
  size_t count = 0;
  while (count + 1 < segments_.size() && limit[count] <= lsn) ++count;
  for (uint64_t kept = 0; count > 0 && kept < keep_bytes;) kept += segments_[--count].end;
  return count;
}

std::unique_ptr<RetireJob> SegmentFiles::begin_job() {
  auto job = std::make_unique<RetireJob>();
  job->files_ = &files_;
  job->directory_ = directory_;
  recycling_.clear();
  job_is_out_ = true;
  return job;
}

std::unique_ptr<RetireJob> SegmentFiles::retire_before(Lsn lsn, const RetireOptions& options) {
  if (job_is_out_) return nullptr;
  const size_t count = retirable(lsn, options.keep_bytes);
  if (count == 0 && leftovers_.empty()) return nullptr;
  std::unique_ptr<RetireJob> job = begin_job();
  for (size_t i = 0; i < count; ++i) {
    const Segment& segment = segments_[i];
    const bool useful = segment.file_bytes >= options.segment_bytes / 2 &&
                        segment.file_bytes <= options.segment_bytes * 2;
    const bool recycle = useful && spares_.size() + recycling_.size() < options.max_spares;
    (recycle ? job->recycle_ : job->remove_).push_back(segment.number);
    if (recycle) recycling_.push_back({segment.number, segment.file_bytes});
    retired_through_ = std::max(retired_through_, segment.number);
  }
  job->remove_.insert(job->remove_.end(), leftovers_.begin(), leftovers_.end());
  return job;
}

std::unique_ptr<RetireJob> SegmentFiles::release_spares(uint64_t bytes) {
  if (job_is_out_) return nullptr;
  std::vector<uint64_t> numbers;
  uint64_t released = 0;
  std::erase_if(spares_, [&](const Spare& spare) {
    if (spare.lent || released >= bytes) return false;
    released += spare.file_bytes;
    numbers.push_back(spare.number);
    return true;
  });
  if (released == 0) return nullptr;
  std::unique_ptr<RetireJob> job = begin_job();
  job->remove_spares_ = std::move(numbers);
  return job;
}

absl::Status SegmentFiles::finish(const RetireJob& job) {
  CHECK(job_is_out_);
  job_is_out_ = false;
  if (!job.status_.ok()) return job.status_;
  // By number, as its segments may have become leftovers meanwhile.
  const auto gone = [&job](uint64_t number) {
    return std::ranges::count(job.recycle_, number) + std::ranges::count(job.remove_, number) > 0;
  };
  std::erase_if(segments_, [&gone](const Segment& segment) { return gone(segment.number); });
  std::erase_if(leftovers_, gone);
  spares_.insert(spares_.end(), recycling_.begin(), recycling_.end());
  return absl::OkStatus();
}

std::optional<Lsn> SegmentFiles::oldest_lsn() const {
  if (segments_.empty()) return std::nullopt;
  const auto kept = std::ranges::upper_bound(segments_, retired_through_, {}, &Segment::number);
  return std::ranges::min_element(kept, segments_.end(), {}, &Segment::first_lsn)->first_lsn;
}

std::vector<LogPlan::Segment> SegmentFiles::segments_from(Lsn first) const {
  std::vector<LogPlan::Segment> result;
  for (const Segment& segment : segments_) {
    // The last one that begins at or below a record has it.
    if (segment.first_lsn <= first) result.clear();
    result.push_back({segment.number, segment.first_lsn, segment.end});
  }
  return result;
}

uint64_t SegmentFiles::bytes_after(Lsn after, Lsn last) const {
  uint64_t bytes = 0;
  const std::vector<Lsn> limit = limits();
  for (size_t i = 0; i < segments_.size(); ++i) {
    const Lsn first = segments_[i].first_lsn;
    const Lsn end = std::min(limit[i], last.next());
    const Lsn from = std::max(first, after.next());
    if (from >= end) continue;
    const auto records = static_cast<double>(end.value() - first.value());
    const double part = static_cast<double>(end.value() - from.value()) / records;
    bytes += static_cast<uint64_t>(static_cast<double>(segments_[i].end) * part);
  }
  return bytes;
}

uint64_t SegmentFiles::log_bytes() const {
  uint64_t bytes = 0;
  for (const Segment& segment : segments_) bytes += segment.end;
  return bytes;
}

uint64_t SegmentFiles::spare_bytes() const {
  uint64_t bytes = 0;
  for (const Spare& spare : spares_) bytes += spare.file_bytes;
  return bytes;
}

uint64_t SegmentFiles::unused_bytes() const {
  if (segments_.empty()) return 0;
  const Segment& newest = segments_.back();
  return std::max(newest.file_bytes, newest.end) - newest.end;
}

}  // namespace kvorum::storage
