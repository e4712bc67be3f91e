#include "server/engine/log/disk_writer.h"

#include "base/check.h"
#include "base/text.h"
#include "storage/log/orphan_file.h"
#include "storage/log/wal.h"
#include "storage/log/wal_job.h"

namespace kvorum::server {

DiskWriter::DiskWriter(Host& host, Events events) : host_(host), events_(std::move(events)) {}
DiskWriter::~DiskWriter() = default;

void DiskWriter::start(std::unique_ptr<storage::Wal> wal, std::string directory,
                       storage::Identity identity, storage::HardState hard_state) {
  CHECK(wal_ == nullptr);
  wal_ = std::move(wal);
  disk_full_ = !wal_->begun();
  directory_ = std::move(directory);
  identity_ = std::move(identity);
  hard_state_ = saved_hard_state_ = job_hard_state_ = hard_state;
}

bool DiskWriter::quiet() const {
  return job_ == nullptr && wal_->queued_bytes() == 0 && saving_ == 0;
}

bool DiskWriter::has_records_to_start() const {
  return job_ == nullptr && wal_->queued_bytes() > 0;
}

void DiskWriter::save_hard_state(const storage::HardState& state) {
  hard_state_ = state;
  wal_->save_hard_state(state);
}

void DiskWriter::keep_orphans(storage::Position first, std::string bytes) {
  ++saving_;
  save_orphans({first, std::make_shared<std::string>(std::move(bytes)), tail_mergeable_});
}

void DiskWriter::save_orphans(const Orphans& orphans) {
  cut_mergeable_ = orphans.mergeable;
  auto path = std::make_shared<absl::StatusOr<std::string>>();
  host_.run(
      Lane::kBackground,
      [this, orphans, path] {
        *path = storage::write_orphan_file(host_.file_system(), directory_, identity_,
                                           orphans.first, *orphans.bytes, orphans.mergeable);
      },
      [this, orphans, path] { orphans_written(orphans, *path); });
}

void DiskWriter::orphans_written(const Orphans& orphans, const absl::StatusOr<std::string>& path) {
  const std::string which = base::concat(
      "records from lsn ", orphans.first.lsn.value(), " of term ", orphans.first.term.value(),
      " onwards are orphaned, as the leader has other records in their place: ");
  if (absl::IsResourceExhausted(path.status())) {
    if (unsaved_.empty()) {
      host_.log(LogLevel::kError,
                base::concat(which,
                             "this node waits for room on the disk to save them; free some space: ",
                             path.status().message()));
    }
    unsaved_.push_back(orphans);
    return;
  }
  if (!path.ok()) {
    // End the process, as after a failed write. The log on disk still has the records, so the next
    // start tries again.
    host_.log(LogLevel::kError, base::concat(which, "they cannot be kept in a file"));
    failed_ = true;
    return events_.fatal(path.status());
  }
  --saving_;
  host_.log(LogLevel::kWarning, base::concat(which, "they are kept in ", *path));
  events_.orphans_saved(*path);
  start_write();
}

void DiskWriter::start_write() {
  if (wal_ == nullptr || job_ != nullptr || closed_ != nullptr || failed_ || disk_full_ ||
      saving_ > 0) {
    return;
  }
  run_job(wal_->take_job(monotonic_ms()));
}

void DiskWriter::run_job(std::unique_ptr<storage::WriteJob> job) {
  if (job == nullptr) return;
  job_ = std::move(job);
  job_hard_state_ = hard_state_;
  job_started_us_ = host_.monotonic_us();
  const auto work = [job = job_.get()] { job->run(); };
  const auto done = [this] { write_finished(); };
  if (job_->is_brief()) return host_.run_brief_write(work, done);
  host_.run(Lane::kWal, work, done);
}

void DiskWriter::run_sync(std::unique_ptr<storage::SyncJob> job) {
  if (job == nullptr) return;
  sync_job_ = std::move(job);
  sync_started_us_ = host_.monotonic_us();
  host_.run(
      Lane::kSync, [job = sync_job_.get()] { job->run(); },
      [this] {
        wal_->finish(std::move(sync_job_));
        start_write();
      });
}

void DiskWriter::write_finished() {
  if (job_->syncs_records()) pace_.log_synced(job_started_us_, host_.monotonic_us());
  const storage::WriteResult result = wal_->finish(std::move(job_));
  if (!result.status.ok() && !absl::IsResourceExhausted(result.status)) {
    // Nobody knows what reached the disk: never write or sync again.
    failed_ = true;
    events_.fatal(result.status);
    return;
  }
  run_sync(wal_->take_sync_job());
  disk_full_ = !result.status.ok();
  if (!disk_full_) saved_hard_state_ = job_hard_state_;
  events_.written(result, saved_hard_state_);
  if (closed_ != nullptr) {
    continue_closing();
  } else {
    start_write();
  }
}

void DiskWriter::close_cleanly(std::function<void(const absl::Status&)> done) {
  CHECK(quiet());
  closed_ = std::move(done);
  continue_closing();
}

void DiskWriter::continue_closing() {
  if (disk_full_) {
    closed_(absl::ResourceExhaustedError("the disk is full: the log could not be marked as ended"));
  } else if (wal_->queued_bytes() > 0) {  // a node alone has deleted what expired
    marked_ = false;
    run_job(wal_->take_job(monotonic_ms()));
  } else if (!std::exchange(marked_, true)) {
    run_job(wal_->take_stop_job(monotonic_ms()));
  } else {
    closed_(absl::OkStatus());
  }
}

void DiskWriter::probe() {
  for (const Orphans& orphans : std::exchange(unsaved_, {})) save_orphans(orphans);
  if (job_ != nullptr || closed_ != nullptr || failed_ || saving_ > 0) return;
  wal_->save_hard_state(hard_state_);
  run_job(wal_->take_job(monotonic_ms()));
}

uint64_t DiskWriter::monotonic_ms() const {
  return static_cast<uint64_t>(host_.monotonic_us()) / 1000;
}

}  // namespace kvorum::server
