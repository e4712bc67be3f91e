#include "storage/log/wal.h"

#include <algorithm>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "base/check.h"
#include "storage/log/log_plan.h"
#include "storage/log/record.h"
#include "storage/log/recovered_sync.h"
#include "storage/log/recovery_aside.h"
#include "storage/log/segment.h"
#include "storage/log/segment_files.h"
#include "storage/log/wal_job.h"

namespace kvorum::storage {
namespace {

// A batch frame is closed at this size, unless one record alone is larger. A slow disk keeps up
// only with large batches, but recovery reads a frame whole, and a small disk has short segments.
size_t max_batch_bytes(uint64_t segment_bytes) {
  return std::clamp<uint64_t>(segment_bytes / 16, 1 << 20, 4 << 20);
}

constexpr size_t kMaxFreeBuffers = 4, kMaxFreeBytes = 8 << 20;
constexpr uint64_t kSyncIntervalMs = 1000;  // everysec
// Writes wait for a SyncJob that takes longer, as in Redis. That bounds what a power cut loses.
constexpr uint64_t kSyncPatienceMs = 2000;

}  // namespace

Wal::~Wal() = default;

Wal::Wal(FileSystem& files, WalOptions options, const Identity& identity,
         const RecoveredLog& recovered)
    : files_(files),
      options_(std::move(options)),
      writer_(std::make_unique<WalWriter>(
          files,
          WalWriter::Options{
              .directory = options_.directory,
              .identity = identity,
              .kernel_boot = options_.kernel_boot,
              .marks_end = options_.marks_end,
              .monotonic_us = options_.monotonic_us,
              .segment_bytes = options_.segment_bytes,
              .grow_bytes = options_.grow_bytes,
              .sector_bytes = options_.sector_bytes,
              .next_segment = recovered.next_segment,
              .next_segment_exists = recovered.next_segment_exists,
              .previous_segment = recovered.segments.empty() ? 0 : recovered.segments.back().number,
              .previous_end = recovered.segments.empty() ? 0 : recovered.segments.back().end,
          })),
      hard_state_(recovered.hard_state),
      membership_(recovered.membership),
      commit_(recovered.commit),
      last_(recovered.last),
      written_(recovered.last),
      synced_(recovered.last),
      written_hlc_(recovered.last_hlc),
      claim_(recovered.claim),
      claim_unknown_(recovered.claim_unknown),
      cut_by_damage_(recovered.cut_by_damage),
      segments_(std::make_unique<SegmentFiles>(files, options_.directory, recovered)) {
  must_begin_segment_ = true;
  opening_ = opening(recovered);
}

absl::StatusOr<std::unique_ptr<Wal>> Wal::start(FileSystem& files, WalOptions options,
                                                const Identity& identity,
                                                const RecoveredLog& recovered) {
  const std::string directory = options.directory;
  Lsn synced = recovered.last.lsn;
  size_t unsynced = recovered.end_is_synced ? 0 : 1;
  if (recovered.start_unsynced) unsynced = 2;  // after an early start, also the segment before
  const std::span segments(recovered.segments);
  for (const RecoveredLog::Segment& segment : segments.last(std::min(unsynced, segments.size()))) {
    auto deferred =
        sync_recovered_segment(files, join_path(directory, segment_file_name(segment.number)),
                               segment.end, options.may_defer_recovery_sync);
    if (!deferred.ok()) return deferred.status();
    if (*deferred == nullptr) continue;
    synced = std::min(synced, segment.first_lsn.previous());
    options.prepare = [sync = *std::move(deferred), prepare = std::move(options.prepare)] {
      const absl::Status status = sync();
      return status.ok() && prepare != nullptr ? prepare() : status;
    };
  }
  if (recovered.start_unsynced) {
    const absl::Status status = files.sync_directory(directory);
    if (!status.ok() && !absl::IsResourceExhausted(status)) return status;
  }
  std::unique_ptr<Wal> wal(new Wal(files, std::move(options), identity, recovered));
  if (absl::Status added = wal->segments_->add_spares(recovered.spares); !added.ok()) return added;
  wal->synced_at_start_ = synced;
  std::unique_ptr<WriteJob> job = wal->make_job(0, false);
  job->run();
  const absl::Status status = wal->finish(std::move(job)).status;
  // On a full disk the node still starts and serves what it has, unless it never had a log.
  if (!status.ok() && !(absl::IsResourceExhausted(status) && identity.has_log)) return status;
  wal->base_bytes_ = wal->stats().current_bytes;
  return wal;
}

std::shared_ptr<const LogOpening> Wal::opening(const RecoveredLog& recovered) const {
  auto opening = std::make_shared<LogOpening>();
  opening->before = [&files = files_, directory = options_.directory, prepare = options_.prepare,
                     log = options_.log, recovered]() -> absl::Status {
    if (prepare != nullptr) {
      if (absl::Status status = prepare(); !status.ok()) return status;
    }
    return keep_copies(files, directory, recovered, log);
  };
  // Not before the new segment is begun: until then a restart would read the claim from these
  // files.
  opening->after = [&files = files_, directory = options_.directory,
                    segments = recovered.set_aside] {
    return set_aside(files, directory, segments);
  };
  return opening;
}

bool Wal::doubtful() const { return claim_unknown_ || claim_ > written_; }

LogState Wal::state() const {
  LogState state;
  state.hard_state = hard_state_;
  state.membership = membership_;
  state.last = written_;
  state.last_hlc = written_hlc_;
  state.commit = std::min(commit_, written_.lsn);
  if (claim_ > written_) state.claim = claim_;
  state.claim_unknown = claim_unknown_;
  state.cut_by_damage = cut_by_damage_ && doubtful();
  return state;
}

void Wal::give_back_buffer(BatchRecords buffer) {
  buffer.clear();
  size_t bytes = buffer.capacity();
  for (const BatchRecords& each : free_buffers_) bytes += each.capacity();
  if (free_buffers_.size() < kMaxFreeBuffers && bytes <= kMaxFreeBytes) {
    free_buffers_.push_back(std::move(buffer));
  }
}

Wal::Batch& Wal::open_batch(size_t record_bytes) {
  if (queue_.empty() || kFrameHeaderBytes + queue_.back().records.bytes() + record_bytes >
                            max_batch_bytes(options_.segment_bytes)) {
    Batch& batch = queue_.emplace_back();
    if (!free_buffers_.empty()) {
      batch.records = std::move(free_buffers_.back());
      free_buffers_.pop_back();
    }
    batch.first_lsn = last_.lsn.next();
  }
  return queue_.back();
}

void Wal::append(const RecordHeader& header, std::string_view record) {
  Batch& batch = open_batch(record.size());
  batch.records.append(record);
  note_appended(batch, header, record.size());
}

void Wal::append(const RecordHeader& header, std::shared_ptr<const std::string> record) {
  const size_t size = record->size();
  Batch& batch = open_batch(size);
  batch.records.append(std::move(record));
  note_appended(batch, header, size);
}

void Wal::note_appended(Batch& batch, const RecordHeader& header, size_t record_bytes) {
  CHECK(header.lsn == last_.lsn.next()) << "lsn " << header.lsn << " after " << last_.lsn;
  CHECK(header.term >= last_.term);
  batch.last = Position{header.term, header.lsn};
  batch.last_hlc = header.stamp.hlc;
  last_ = batch.last;
  if (header.kind == RecordKind::kMembership) {
    batch.has_membership = true;
    set_membership(header.lsn);
  }
  queued_bytes_ += record_bytes;
  appended_bytes_ += record_bytes;
}

void Wal::save_hard_state(const HardState& state) { pending_hard_state_ = state; }

void Wal::set_membership(Lsn lsn) {
  const bool may_have_lost_one = cut_by_damage_ && doubtful();
  if (may_have_lost_one && (membership_ == Lsn{0} || lsn < membership_)) return;
  membership_ = lsn;
}

void Wal::set_commit(Lsn commit) {
  CHECK(commit >= commit_ && commit <= last_.lsn);
  commit_ = commit;
}

void Wal::request_sync() { sync_requested_ = true; }

std::optional<uint64_t> Wal::sync_due_ms() const {
  if (job_is_out_ || !unsynced_since_ms_.has_value()) return std::nullopt;
  switch (options_.fsync) {
    case FsyncPolicy::kAlways:
      return *unsynced_since_ms_;  // the policy was changed under an unsynced tail
    case FsyncPolicy::kEverySecond:
      return *unsynced_since_ms_ + (sync_is_out_ ? kSyncPatienceMs : kSyncIntervalMs);
    case FsyncPolicy::kNever:
      break;
  }
  return std::nullopt;
}

bool Wal::sync_is_due(uint64_t now_ms) const {
  if (options_.fsync == FsyncPolicy::kAlways || membership_unnamed_) return true;
  if (sync_requested_ && !sync_is_out_) return true;
  const std::optional<uint64_t> due = sync_due_ms();
  return due.has_value() && now_ms >= *due;
}

void Wal::plan_sync(WriteJob& job, uint64_t now_ms) {
  const bool awaited = job.clean_stop_ || job.hard_state_.has_value() || job.ends_segment_;
  const bool due = awaited || sync_is_due(now_ms);
  job.sync_follows_ =
      due && !awaited && !sync_is_out_ && options_.fsync == FsyncPolicy::kEverySecond;
  job.sync_ = due && !job.sync_follows_;
  job.finished_sync_ = std::move(finished_sync_);
  if (due) sync_requested_ = false;
  if (job.sync_follows_ || (!due && !unsynced_since_ms_.has_value())) unsynced_since_ms_ = now_ms;
}

std::unique_ptr<SyncJob> Wal::take_sync_job() { return std::move(ready_sync_); }

void Wal::finish(std::unique_ptr<SyncJob> job) {
  CHECK(sync_is_out_ && finished_sync_ == nullptr);
  sync_is_out_ = false;
  finished_sync_ = std::move(job);
}

void Wal::set_sizes(uint64_t segment_bytes, uint64_t grow_bytes) {
  options_.segment_bytes = segment_bytes;
  options_.grow_bytes = grow_bytes;
}

std::unique_ptr<WriteJob> Wal::take_job(uint64_t now_ms) {
  if (job_is_out_) return nullptr;
  if (queue_.empty() && !pending_hard_state_.has_value() && !cut_.has_value() &&
      finished_sync_ == nullptr) {
    const bool unsynced = unsynced_since_ms_.has_value();
    if (!unsynced) sync_requested_ = false;
    const bool mark_is_old = options_.fsync == FsyncPolicy::kAlways && writer_->marked_unsynced();
    // Without writes, a crash would bring the doubt back, perhaps when no other copy is left.
    const bool doubt_has_ended = must_begin_segment_ && writer_->open();
    if (!mark_is_old && !doubt_has_ended && (!unsynced || !sync_is_due(now_ms))) return nullptr;
  }
  return make_job(now_ms, false);
}

std::unique_ptr<WriteJob> Wal::take_stop_job(uint64_t now_ms) {
  CHECK(!job_is_out_ && queue_.empty());
  return make_job(now_ms, true);
}

bool Wal::needs_segment(uint64_t job_bytes) const {
  if (must_begin_segment_ || cut_.has_value() || !writer_->takes_frames()) return true;
  const uint64_t end = segments_->newest().end;
  const bool only_its_start = end <= options_.sector_bytes;
  return !only_its_start && end + job_bytes > options_.segment_bytes;
}

std::unique_ptr<WriteJob> Wal::make_job(uint64_t now_ms, bool stop) {
  std::unique_ptr<WriteJob> job = std::move(free_job_);
  if (job == nullptr) job = std::make_unique<WriteJob>();
  job->writer_ = writer_.get();
  job->opening_ = opening_;
  job->before_ = state();
  job->hard_state_ = std::exchange(pending_hard_state_, std::nullopt);
  job->last_ = written_;
  job->last_hlc_ = written_hlc_;
  job->segment_bytes_ = options_.segment_bytes;
  job->grow_bytes_ = options_.grow_bytes;
  job->always_syncs_ = options_.fsync == FsyncPolicy::kAlways;
  job->ends_segment_ = false;
  job_bytes_ = 0;
  if (!queue_.empty()) {
    Batch& batch = queue_.front();
    job_bytes_ = batch.records.bytes();
    job->records_ = std::exchange(batch.records, {});
    job->first_lsn_ = batch.first_lsn;
    job->last_ = batch.last;
    job->last_hlc_ = batch.last_hlc;
    job->ends_segment_ = batch.has_membership;
    queue_.erase(queue_.begin());
    queued_bytes_ -= job_bytes_;
  }
  job->membership_ = membership_;
  job->commit_ = std::min(commit_, job->last_.lsn);
  job->clean_stop_ = stop;
  plan_sync(*job, now_ms);
  job->written_bytes_ = 0;
  job->began_segment_ = false;
  job->left_empty_.reset();
  const uint64_t small_frames = (job->hard_state_.has_value() ? 1 : 0) + (stop ? 1 : 0);
  job->begin_segment_ = needs_segment((job->records_.empty() ? 0 : frame_bytes(job_bytes_)) +
                                      small_frames * kFrameUnitBytes);
  // With `never`, only the wait for that sync limits what a power cut loses.
  job->begins_early_ = job->begin_segment_ && options_.begins_early && !job->sync_ &&
                       options_.fsync == FsyncPolicy::kEverySecond && !must_begin_segment_ &&
                       !cut_.has_value() && writer_->may_begin_early();
  CHECK(!cut_.has_value() || cut_->last == written_);
  job->makes_cut_ = job_has_cut_ = cut_.has_value();
  job->restart_ = cut_.has_value() && cut_->restart;
  cut_.reset();
  job_last_ = job->last_.lsn;
  // No need for a spare if an earlier try has left a file for the next segment.
  const bool needs_spare = job->begin_segment_ && !writer_->next_segment_exists();
  job->spare_ = needs_spare ? segments_->lend_spare(options_.held_spares) : std::nullopt;
  job->last_resort_ = segments_->lend_spare(0);
  job_is_out_ = true;
  return job;
}

WriteResult Wal::finish(std::unique_ptr<WriteJob> job) {
  CHECK(job_is_out_);
  job_is_out_ = false;
  job_has_cut_ = false;
  segments_->settle_spares(std::exchange(job->spare_, {}), std::exchange(job->last_resort_, {}));
  if (std::exchange(job->found_full_, false)) {
    ++found_full_;
    free_when_full_ = writer_->free_when_full();
  }
  syncs_ = writer_->syncs();
  last_sync_us_ = writer_->last_sync_us();
  const absl::Status status = std::exchange(job->status_, absl::OkStatus());
  if (status.ok() || absl::IsResourceExhausted(status)) {
    if (!status.ok()) settle_cut(*job);
    note_segment(*job);
    if (status.ok()) {
      note_success(*job);
    } else {
      note_disk_full(*job);
    }
  }
  if (!job->records_.empty()) give_back_buffer(std::exchange(job->records_, {}));
  job->finished_sync_.reset();
  job_bytes_ = 0;
  free_job_ = std::move(job);
  return WriteResult{written_, durable(), status};
}

void Wal::note_segment(const WriteJob& job) {
  if (job.began_segment_) {
    opening_ = nullptr;
    membership_unnamed_ = false;
    if (job.restart_) segments_->abandon_segments();
    if (!job.begins_early_) synced_ = job.before_.last;  // the old segment was synced before
    const Lsn first = job.before_.last.lsn.next();
    const std::optional<WriteJob::Empty>& empty = job.left_empty_;
    if (empty.has_value()) segments_->add({empty->number, first, empty->end, empty->file_bytes});
    // The job's second segment may have found no room to begin.
    if (!empty.has_value() || empty->number != writer_->segment()) {
      segments_->add({writer_->segment(), first});
    }
  }
  start_unsynced_ = writer_->start_unsynced();
  if (writer_->open()) {
    segments_->newest().end = writer_->end();
    segments_->newest().file_bytes = writer_->file_bytes();
  }
}

void Wal::note_success(const WriteJob& job) {
  if (!job.records_.empty()) ++batches_;
  appended_bytes_ += job.written_bytes_ - job.records_.bytes();
  if (job.hard_state_.has_value()) hard_state_ = *job.hard_state_;
  if (job.began_segment_) {
    // If doubt has ended meanwhile, the new segment's start still records it: begin another one.
    const bool began_doubtful = job.before_.claim_unknown || job.before_.claim != Position{};
    must_begin_segment_ = began_doubtful && !doubtful();
  }
  written_ = job.last_;
  written_hlc_ = job.last_hlc_;
  // A truncation begins a segment, so records that were synced in this one are still in the log.
  if (job.finished_sync_ != nullptr && job.finished_sync_->segment == writer_->segment()) {
    synced_ = std::max(synced_, job.finished_sync_->last);
  }
  if (writer_->synced() == writer_->end()) {
    synced_ = written_;
    unsynced_since_ms_.reset();
  } else if (job.sync_follows_) {
    ready_sync_ = writer_->make_sync_job(written_);
    sync_is_out_ = true;
  } else if (job.begins_early_) {
    sync_requested_ = true;  // the segment after this one can begin early only after a sync
  }
  if (job.ends_segment_) {
    // A membership counts as synced only when the next segment's start names it. That segment is
    // begun at once. Without it, damage to the log's last frame would pass for a power cut, and the
    // loss of the membership would go unnoticed.
    synced_ = job.before_.last;
    unsynced_since_ms_ = 0;
    must_begin_segment_ = sync_requested_ = membership_unnamed_ = true;
  }
  clip_to_cut();
}

void Wal::note_disk_full(WriteJob& job) {
  // All that is left is synced: by the writer after it cut off the failed write, or when it closed
  // the old segment before it failed to begin the next.
  if (!membership_unnamed_) {
    synced_ = written_;
    unsynced_since_ms_.reset();
  }
  // The failed batch is durably gone, so the segment can be continued if it is still open.
  must_begin_segment_ = !writer_->open();
  if (job.hard_state_.has_value() && !pending_hard_state_.has_value()) {
    pending_hard_state_ = job.hard_state_;
  }
  for (Batch& batch : queue_) give_back_buffer(std::move(batch.records));
  queue_.clear();
  queued_bytes_ = 0;
  clip_to_cut();
  last_ = written_;
  commit_ = std::min(commit_, last_.lsn);
}

std::unique_ptr<RetireJob> Wal::retire_before(Lsn lsn, bool keeps_history) {
  CHECK(lsn <= synced_.lsn.next()) << "a snapshot's cut is synced in the log first";
  // A power cut could still take the newest segment, and leave none.
  if (start_unsynced_) lsn = std::min(lsn, segments_->newest().first_lsn.previous());
  return segments_->retire_before(lsn, {.keep_bytes = keeps_history ? options_.keep_bytes : 0,
                                        .segment_bytes = options_.segment_bytes,
                                        .max_spares = max_spares()});
}

std::unique_ptr<RetireJob> Wal::release_spares(uint64_t bytes) {
  return segments_->release_spares(bytes);
}

absl::Status Wal::finish(std::unique_ptr<RetireJob> job) {
  absl::Status status = segments_->finish(*job);
  if (status.ok()) base_bytes_ = segments_->log_bytes();
  return status;
}

Lsn Wal::oldest_lsn() const {
  return std::max(segments_->oldest_lsn().value_or(last_.lsn.next()), floor_);
}

LogPlan Wal::plan(Lsn first) const {
  LogPlan plan;
  plan.directory = options_.directory;
  plan.incarnation = writer_->identity().incarnation;
  plan.instance = writer_->identity().instance;
  plan.last = written_;
  if (first >= oldest_lsn()) plan.segments = segments_->segments_from(first);
  return plan;
}

WalStats Wal::stats() const {
  WalStats stats;
  stats.current_bytes = segments_->log_bytes();
  stats.base_bytes = base_bytes_;
  stats.segments = segments_->segment_count();
  stats.spares = segments_->spare_count();
  stats.spare_bytes = segments_->spare_bytes();
  stats.held_bytes = stats.spare_bytes + segments_->unused_bytes();
  stats.pending_bytes = queued_bytes_ + job_bytes_;
  stats.batches = batches_;
  stats.syncs = syncs_;
  stats.last_sync_us = last_sync_us_;
  stats.found_full = found_full_;
  stats.free_when_full = free_when_full_;
  return stats;
}

uint64_t Wal::bytes_since(Lsn lsn) const { return segments_->bytes_after(lsn, written_.lsn); }

// --- Truncation and restart of the log: records that are only queued are dropped, records that
// were written become void by what the next segment's start says.

void Wal::truncate(Position kept, Hlc kept_hlc) {
  CHECK(kept.lsn >= commit_) << "what is committed stays";
  CHECK(kept <= last_ && kept.lsn <= last_.lsn);
  if (kept == last_) return;
  cut_queue(kept, kept_hlc);
  last_ = kept;
  // Newest record that would be in the log if the next segment just went on.
  Lsn in_file = written_.lsn;
  if (cut_.has_value()) {
    in_file = cut_->last.lsn;
  } else if (job_is_out_) {
    in_file = std::max(in_file, job_last_);
  }
  if (kept.lsn >= in_file) return;
  cut_ = Cut{kept, kept_hlc, cut_.has_value() && cut_->restart};
  if (kept.lsn < written_.lsn) {
    written_ = kept;
    written_hlc_ = kept_hlc;
  }
  if (kept.lsn < synced_.lsn) synced_ = kept;
}

void Wal::restart_at(Position cut, Hlc cut_hlc) {
  CHECK(cut.lsn >= commit_) << "what is committed stays";
  for (Batch& batch : queue_) give_back_buffer(std::move(batch.records));
  queue_.clear();
  queued_bytes_ = 0;
  cut_ = Cut{cut, cut_hlc, true};
  last_ = cut;
  clip_to_cut();
  synced_ = cut;  // as the snapshot is
  commit_ = cut.lsn;
  floor_ = cut.lsn.next();
}

void Wal::end_doubt(Lsn membership) {
  const bool was_doubtful = doubtful();
  claim_ = Position{};
  claim_unknown_ = false;
  cut_by_damage_ = false;
  membership_ = membership;
  if (was_doubtful) must_begin_segment_ = true;
}

void Wal::cut_queue(Position kept, Hlc kept_hlc) {
  while (!queue_.empty() && queue_.back().first_lsn > kept.lsn) {
    queued_bytes_ -= queue_.back().records.bytes();
    give_back_buffer(std::move(queue_.back().records));
    queue_.pop_back();
  }
  if (queue_.empty() || queue_.back().last.lsn <= kept.lsn) return;
  Batch& batch = queue_.back();
  queued_bytes_ -= batch.records.bytes();
  batch.records.keep_first(kept.lsn.next().value() - batch.first_lsn.value());
  queued_bytes_ += batch.records.bytes();
  batch.last = kept;
  batch.last_hlc = kept_hlc;
}

// After a job that found the disk full: finds out what is left to cut. (A successful job has made
// its cut, and one that was asked for since goes out with the next job.)
void Wal::settle_cut(const WriteJob& job) {
  if (job.makes_cut_ && !job.began_segment_) {
    // The job's cut is still to be made, unless a restart or a lower cut was asked for since.
    const bool keep = cut_.has_value() && (cut_->restart || cut_->last.lsn < job.before_.last.lsn);
    if (!keep) cut_ = Cut{job.before_.last, job.before_.last_hlc, false};
    cut_->restart |= job.restart_;
    return;
  }
  // Nothing to cut if the file ends at or below the cut: the job's records are not in it.
  if (cut_.has_value() && !cut_->restart && job.before_.last.lsn <= cut_->last.lsn) cut_.reset();
}

// The file may hold records above a pending cut, but the log ends at the cut.
void Wal::clip_to_cut() {
  if (!cut_.has_value()) return;
  written_ = cut_->last;
  written_hlc_ = cut_->last_hlc;
  if (cut_->restart || synced_.lsn > written_.lsn) synced_ = written_;
}

}  // namespace kvorum::storage
