// Which files the log has: its segments, spares that wait to be overwritten, and leftovers.
// Belongs to the loop, except RetireJob::run().
//
// Invariants: the segments' numbers rise, and the newest, which is being written, is never retired.
// If a later segment begins at an lsn that an earlier one has too, the earlier one's records from
// there on are void.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "storage/disk/file_system.h"
#include "storage/disk/types.h"
#include "storage/log/log_plan.h"

namespace kvorum::storage {

struct RecoveredLog;

// Turns retired segments into spares, or removes them.
class RetireJob {
 public:
  // Blocks on the disk. Call once.
  void run() { status_ = retire(); }

 private:
  friend class SegmentFiles;

  absl::Status retire();
  absl::Status remove(const std::vector<uint64_t>& numbers, std::string (*file_name)(uint64_t));

  FileSystem* files_ = nullptr;
  std::string directory_;
  std::vector<uint64_t> recycle_, remove_;  // segments, by their numbers
  std::vector<uint64_t> remove_spares_;
  absl::Status status_;
};

class SegmentFiles {
 public:
  struct Segment {
    uint64_t number = 0;
    Lsn first_lsn{0};
    uint64_t end = 0;  // of its frames
    uint64_t file_bytes = 0;
  };
  // As in WalOptions.
  struct RetireOptions {
    uint64_t keep_bytes = 0;
    uint64_t segment_bytes = 0;
    size_t max_spares = 0;
  };

  SegmentFiles(FileSystem& files, std::string directory, const RecoveredLog& recovered);
  // Blocks on the disk.
  absl::Status add_spares(const std::vector<uint64_t>& numbers);

  // --- What write jobs do.
  void add(const Segment& segment);
  // REQUIRES: there is a segment.
  Segment& newest() { return segments_.back(); }
  // The log begins anew: all segments become leftovers.
  void abandon_segments();
  // For the next write job; none unless `left` others remain.
  std::optional<uint64_t> lend_spare(size_t left);
  // Takes back these unused spares. Other lent ones have become segments.
  void settle_spares(std::optional<uint64_t> unused, std::optional<uint64_t> also_unused);

  // --- Retirement: see the methods of the same names in Wal. One job runs at a time.
  std::unique_ptr<RetireJob> retire_before(Lsn lsn, const RetireOptions& options);
  std::unique_ptr<RetireJob> release_spares(uint64_t bytes);
  absl::Status finish(const RetireJob& job);

  // Without the segments that a job has begun to retire.
  std::optional<Lsn> oldest_lsn() const;
  // The segment that has the record `first`, and all later ones.
  std::vector<LogPlan::Segment> segments_from(Lsn first) const;
  // Bytes of the records in (after, last]. Estimated within a segment.
  uint64_t bytes_after(Lsn after, Lsn last) const;
  size_t segment_count() const { return segments_.size(); }
  size_t spare_count() const { return spares_.size(); }
  uint64_t log_bytes() const;
  uint64_t spare_bytes() const;
  // The part of the newest segment's file that is still to be written.
  uint64_t unused_bytes() const;

 private:
  struct Spare {
    uint64_t number = 0;
    uint64_t file_bytes = 0;
    bool lent = false;
  };

  // For each segment, the lsn from which later segments have the records.
  std::vector<Lsn> limits() const;
  size_t retirable(Lsn lsn, uint64_t keep_bytes) const;
  std::unique_ptr<RetireJob> begin_job();

  FileSystem& files_;
  const std::string directory_;
  std::vector<Segment> segments_;  // oldest first
  std::vector<Spare> spares_;
  std::vector<uint64_t> leftovers_;  // no part of the log; removed with the next retirement
  uint64_t retired_through_ = 0;     // the newest segment that was given to a job
  bool job_is_out_ = false;
  std::vector<Spare> recycling_;  // become spares if that job succeeds
};

}  // namespace kvorum::storage
