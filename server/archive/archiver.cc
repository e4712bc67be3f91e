#include "server/archive/archiver.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "server/engine/log/disk_writer.h"
#include "server/engine/persistence/cluster_storage.h"
#include "storage/archive/archive.h"
#include "storage/archive/origin.h"
#include "storage/disk/hlc.h"
#include "storage/disk/old_formats.h"
#include "storage/keyspace/system_string.h"
#include "storage/log/wal.h"

namespace kvorum::server {
namespace {

using storage::ArchiveObject;
using storage::Lsn;

constexpr int64_t kSecondUs = 1'000'000;

std::unique_ptr<ArchiveJobs> make_jobs(TaskContext& task, const storage::ArchiveLocation& place) {
  storage::FileSystem& files = task.host.file_system();
  std::shared_ptr<storage::ArchiveStore> store = task.host.make_archive_store();
  const bool directory = store == nullptr && !place.remote;
  if (store == nullptr) {
    store = storage::open_archive_store(files, place, static_cast<uint32_t>(task.host.random()));
  }
  return std::make_unique<ArchiveJobs>(std::move(store), files, task.options.data_dir,
                                       directory ? place.text : "");
}

}  // namespace

Archiver::Archiver(TaskContext& task, Persistence& persistence, const ShutDown& shut_down)
    : task_(task),
      persistence_(persistence),
      shut_down_(shut_down),
      hold_(task),
      started_us_(task.host.monotonic_us()) {
  if (task.options.archive.empty()) return;
  const auto location = storage::parse_archive_location(task.options.archive);
  CHECK(location.ok()) << "the option table has checked it";
  log_.jobs = make_jobs(task, *location);
  bulk_.jobs = make_jobs(task, *location);
  uploader_.emplace(*log_.jobs);
  history_watch_.emplace(task, log_.jobs->access().store);
}

bool Archiver::tick() {
  constexpr int64_t kTickUs = 50'000;
  if (!task_.cluster.status.started) return false;
  if (uploader_.has_value()) note_upload_files();
  if (now_us() < tick_us_) return false;
  tick_us_ = now_us() + kTickUs;
  if (!uploader_.has_value()) {
    hold_.tick(Lsn{0});
    return false;
  }
  if (!stopping()) stopping_since_us_.reset();     // a stop can be aborted
  if (!std::exchange(removed_downloads_, true)) {  // which a crash has left
    const auto all = [](std::string_view) { return true; };
    task_.host.run(
        log_.lane, [&jobs = *log_.jobs, all] { jobs.access().remove_downloads(all); }, [] {});
  }
  follow_leadership();
  release_snapshot_copy();
  release_retired_snapshot();
  Lsn archived{0};
  if (lead_.has_value()) {
    const Lsn commit = task_.log.commit().lsn;
    lead_->lag.note(now_us(), commit, is_empty() ? commit : archive().covered());
    start_log_job();
    start_bulk_job();
    archived = advance_hold();
  }
  if (history_watch_->poll_without_leader(lead_.has_value(), !bulk_.busy && !stopping()))
    note_other_histories();
  hold_.tick(archived);
  return false;
}

// Returns the argument of ArchiveHold::tick().
Lsn Archiver::advance_hold() {
  // Each change is announced to all members.
  constexpr int64_t kEmptyStepUs = 10 * kSecondUs;
  // A chain may still appear: by a former leader's late upload, or when the store is mounted.
  constexpr int64_t kLateChainUs = 60 * kSecondUs;
  Leadership& lead = *lead_;
  if (is_empty()) {
    if (now_us() < lead.next_empty_hold_us) return Lsn{0};
    lead.next_empty_hold_us = now_us() + kEmptyStepUs;
    return task_.log.commit().lsn;
  }
  if (archive().takes_log()) lead.new_chain.reset();
  // No log before the snapshot that begins a chain is ever uploaded.
  const bool begins_anew =
      lead.new_chain.has_value() && now_us() - lead.new_chain->since_us >= kLateChainUs;
  return begins_anew ? lead.new_chain->cut : archive().tip().lsn;
}

// Whether a former leader has to upload its last records itself: its successor may be stopping too,
// and without a majority there is none.
bool Archiver::has_to_finish() const {
  const bool can_upload = archive().takes_log() || (archive().is(Phase::kSurveying) && log_.busy);
  const bool knows_leader = task_.cluster->storage().leaders_archive_hold().has_value();
  return can_upload && (stopping() || (!knows_leader && archive().covered() < goal()));
}

void Archiver::follow_leadership() {
  const RecordLog& log = task_.log;
  if (lead_.has_value() && (lead_->has_ended() || !log.leading() || log.term() != lead_->term)) {
    if (!log.leading() && has_to_finish()) {
      lead_->last_commit = goal();
      lead_->due_snapshot.reset();
      return;
    }
    lead_.reset();
  }
  if (lead_.has_value() || !log.leading() || !task_.cluster.status.serves()) return;
  ++leaderships_;
  lead_.emplace(Leadership{log.term(), ArchiveState(now_us()), MissingLog(task_, hold_)});
  history_watch_->note_new_leadership();
  for (Worker* worker : {&log_, &bulk_}) note_outcome(*worker, absl::OkStatus());
  log_.next_us = bulk_.next_us = 0;
}

// Writes wait for these files to go, but not for a job that hangs in the kernel.
void Archiver::note_upload_files() {
  constexpr int64_t kLongestEndUs = 3 * kSecondUs;
  if (now_us() - bulk_.interrupted_us.value_or(now_us()) >= kLongestEndUs)
    return persistence_.room().note_upload({});
  persistence_.room().note_upload({bulk_.snapshot, bulk_.jobs->copy_bytes() != 0});
}

// Log is given up when the room for others is gone, so the copy has to go before that.
void Archiver::release_snapshot_copy() {
  const uint64_t bytes = bulk_.jobs->copy_bytes();
  if (bytes == 0) return;
  const bool is_due = lead_.has_value() && lead_->due_snapshot.has_value();
  const bool disk_is_short =
      persistence_.room().room_for_others() < bytes || persistence_.room().writes_wait();
  if (!disk_is_short && (bulk_.busy || (is_due && !stopping()))) return;
  if (disk_is_short && is_due) lead_->due_snapshot->may_compress = false;
  if (bulk_.busy) return bulk_.interrupt(now_us());  // an open file keeps its space
  bulk_.busy = true;
  task_.host.run(
      bulk_.lane, [&jobs = *bulk_.jobs] { jobs.remove_copy(); }, [this] { bulk_.finish_job(); });
}

// A slow upload keeps its snapshot on the disk after the node has taken a newer one. It ends only
// when little room is left, or a small disk with a slow store would never archive a snapshot.
void Archiver::release_retired_snapshot() {
  const PublishedSnapshot* newest = persistence_.newest_snapshot();
  if (!bulk_.snapshot.has_value() || newest == nullptr || newest->lsn <= *bulk_.snapshot) return;
  if (persistence_.room().room_for_others() < newest->bytes / 8 ||
      persistence_.room().writes_wait())
    bulk_.interrupt(now_us());
}

void Archiver::start_log_job() {
  // A small disk cannot keep the log of a whole interval.
  const bool is_pressed = archive().takes_log() && !lead_->missing_log.is_missing() &&
                          persistence_.room().crowds_disk(archive().covered());
  if ((stopping() || is_pressed) && log_.outcome.ok()) log_.next_us = 0;
  if (!is_free(log_)) return;
  if (archive().is(Phase::kSurveying)) survey();
  if (!archive().takes_log()) return;
  if (lead_->missing_log.is_borrowing()) return upload_borrowed_log();
  upload_log();
}

void Archiver::start_bulk_job() {
  if (!is_free(bulk_) || archive().is(Phase::kSurveying) || uploads_only_log()) return;
  // A store that was mounted during the pause after a failure may have a chain to go on with.
  if (archive().is(Phase::kNeedsChain) && archive().since_us() < bulk_.next_us)
    return survey_again();
  seek_snapshot();
  if (!is_free(bulk_) || !archive().takes_log()) return;
  if (std::exchange(lead_->needs_check, false)) lead_->check_us = 0;
  if (now_us() >= lead_->check_us) return check_and_prune();
  if (history_watch_->poll_as_leader()) note_other_histories();
}

// Starts the last upload at once, as a leader hands over meanwhile so that writes do not wait.
bool Archiver::may_stop(StopStage stage) {
  constexpr int64_t kWorkingStoreUs = 20 * kSecondUs;
  if (!is_active()) return true;
  if (!stopping_since_us_.has_value()) {
    log_.next_us = 0;  // also after a failure, once
    stopping_since_us_ = now_us();
  }
  follow_leadership();
  const bool surveys = lead_.has_value() && archive().is(Phase::kSurveying);
  const bool store_works = log_.outcome.ok() && !surveys;
  const bool waits_longer = store_works && now_us() - *stopping_since_us_ < kWorkingStoreUs;
  if (stage == StopStage::kNow || (stage == StopStage::kOverdue && !waits_longer)) return true;
  // Without the log, this node can add nothing.
  if (lead_.has_value() && lead_->missing_log.is_missing()) return !log_.busy;
  if (lead_.has_value()) start_log_job();
  if (log_.busy) return false;
  if (!lead_.has_value() || !log_.outcome.ok()) return true;
  if (archive().is(Phase::kNeedsChain)) return !bulk_.busy;
  return !surveys && archive().covered() >= goal();
}

void Archiver::close() {
  if (!uploader_.has_value()) return;
  const Lsn answered = lead_.has_value() ? task_.cluster->quorum().newest_answered() : Lsn{0};
  if (lead_.has_value() && archive().covered() < answered && !is_empty()) {
    task_.host.log(
        LogLevel::kWarning,
        base::concat("stopping before the archive is complete: it may lack records up to lsn ",
                     answered.value(), ". Keep this data directory"));
  }
  log_.jobs->cancel();
  bulk_.jobs->cancel();
}

// --- Jobs.

void Archiver::Worker::interrupt(int64_t now_us) {
  interrupted_us = interrupted_us.value_or(now_us);
  jobs->cancel();
}

void Archiver::Worker::finish_job() {
  busy = false;
  snapshot.reset();
  if (std::exchange(interrupted_us, {})) jobs->resume();
}

// `work` gets the worker's ArchiveJobs on its thread, and returns a StatusOr. `done` gets that on
// the loop, unless the leadership has ended.
template <typename Work, typename Done>
void Archiver::run(Worker& worker, Work work, Done done, bool sets_outcome) {
  worker.busy = true;
  auto result = std::make_shared<decltype(work(*worker.jobs))>();
  task_.host.run(
      worker.lane, [&jobs = *worker.jobs, work = std::move(work), result] { *result = work(jobs); },
      [this, &worker, number = leaderships_, done = std::move(done), result, sets_outcome] {
        // An interrupted job may find its file gone. If the store failed too, the retry shows it.
        const bool interrupted = worker.interrupted_us.has_value() && !result->ok();
        worker.finish_job();
        if (!lead_.has_value() || leaderships_ != number) return;
        if (sets_outcome && !interrupted) note_outcome(worker, result->status());
        done(*result);
      });
}

void Archiver::note_outcome(Worker& worker, const absl::Status& status) {
  if (status.ok() || absl::IsOutOfRange(status)) {  // a gap is no fault of the store
    // The store is back, so the longer pause of the bulk lane need not run out.
    if (&worker == &log_ && !worker.outcome.ok() && archive().takes_log()) bulk_.next_us = 0;
    worker.outcome = absl::OkStatus();
    worker.pause_us = 0;
    return;
  }
  ++counts_.failures;
  if (std::exchange(worker.outcome, status).ok()) {
    worker.failing_since_us = now_us();
    task_.host.log(LogLevel::kWarning, base::concat("cannot use the archive: ", status.message()));
  }
  worker.pause_us = std::clamp(2 * worker.pause_us, kSecondUs, worker.longest_pause_us);
  worker.next_us = now_us() + worker.pause_us;
}

storage::Position Archiver::uploadable() const {
  storage::Wal& wal = task_.log.wal();
  if (wal.surely_synced() >= task_.log.commit().lsn) return task_.log.commit();
  wal.request_sync();
  return wal.surely_synced() == wal.synced().lsn ? wal.synced() : storage::Position();
}

void Archiver::survey() {
  // Only with a record of its own term has this node all archived records of earlier terms.
  const storage::Position last = uploadable();
  if (last.term != lead_->term) return;
  const OutsideUse use = task_.cluster->storage().use_of_archive();
  if (use == OutsideUse::kNotYet) return;
  const Lsn oldest = task_.log.wal().oldest_lsn();
  storage::LogPlan plan = task_.log.wal().plan(oldest);
  plan.last = last;
  run(
      log_,
      [plan, oldest, use, origin = own_origin()](ArchiveJobs& jobs) {
        absl::StatusOr<ArchiveSurvey> found = jobs.survey(plan, oldest, origin);
        // The contents tell, as the original may reach the same place by another name.
        if (use == OutsideUse::kOfOriginal && found.ok() && found->has_objects) {
          found = absl::FailedPreconditionError(
              "this cluster is a copy, and the archive is its original's. Set archive to another "
              "place");
        }
        return found;
      },
      [this, oldest](const absl::StatusOr<ArchiveSurvey>& found) {
        if (!found.ok()) return;
        if (!found->has_objects) task_.cluster->storage().adopt_archive();
        take_survey(*found, oldest);
      });
}

void Archiver::survey_again() {
  archive().survey_again(now_us());
  log_.next_us = 0;
}

void Archiver::take_survey(const ArchiveSurvey& found, Lsn oldest) {
  lead_->has_history = found.has_history;
  if (found.own.has_value()) {
    lead_->missing_log.note_found();
    lead_->due_snapshot.reset();
    return archive().continue_at(*found.own, now_us());
  }
  // In a cluster a term and an lsn name one record. Copies of a standalone node may share both.
  // The tip may be older than the snapshot by which this node has caught up.
  const auto is_own = [this](const storage::Continuation& each) {
    return task_.cluster->storage().has_peers() &&
           task_.cluster->storage().log_ever_contained({each.tip.term, each.tip.lsn});
  };
  // During the listing, a former leader that is stopping has uploaded records of this term. The
  // next survey searches the log that far.
  if (std::ranges::any_of(found.later, is_own)) return;
  const auto own = std::ranges::find_if(found.earlier, is_own);
  constexpr std::string_view kReason = "this node's log does not go back that far";
  if (own == found.earlier.end()) {
    if (found.earlier.empty() || lead_->missing_log.has_logged_gap())
      return archive().need_chain(now_us());
    const MissingLog::Step step = lead_->missing_log.wait_or_give_up(
        found.earlier.front().tip.lsn, kReason, /*member_may_answer=*/false);
    if (step == MissingLog::Step::kWait) return pause_log_jobs();
    log_.next_us = 0;
    return archive().need_chain(now_us());
  }
  if (own->tip == archive().tip()) return archive().need_chain(now_us());
  lead_->due_snapshot.reset();
  archive().continue_at(*own, now_us());
  if (own->tip.lsn.next() != oldest) start_borrowing(kReason);
}

void Archiver::pause_log_jobs() { log_.next_us = now_us() + kSecondUs; }

void Archiver::start_borrowing(std::string_view reason) {
  lead_->missing_log.start_borrowing(reason);
  log_.next_us = 0;
  upload_borrowed_log();
}

void Archiver::upload_borrowed_log() {
  const Lsn tip = archive().tip().lsn, oldest = task_.log.wal().oldest_lsn();
  // This node's log begins too late, or is damaged.
  const Lsn last = tip.next() < oldest ? oldest.previous() : std::max(tip.next(), uploadable().lsn);
  MissingLog::Answer answer = lead_->missing_log.borrow(tip, last);
  if (answer.step == MissingLog::Step::kUpload) {
    LogUpload upload = next_upload(/*flush=*/true);
    upload.borrowed = std::move(answer.records);
    run_upload(std::move(upload), Lsn::max());
  } else if (answer.step == MissingLog::Step::kWait) {
    pause_log_jobs();
  } else if (answer.step == MissingLog::Step::kGiveUp) {
    log_.next_us = 0;
    archive().need_chain(now_us());
    lead_->due_snapshot.reset();
  }
}

void Archiver::upload_log() {
  constexpr int64_t kLongestIdleUs = 300 * kSecondUs;
  Leadership& lead = *lead_;
  const Lsn commit = goal(), tip = archive().tip().lsn;
  // Idle records wait for a write, unless a snapshot waits for them. They hold the log, too.
  const PublishedSnapshot* snapshot = lead.due_snapshot ? lead.due_snapshot->file.get() : nullptr;
  const bool flush = (snapshot != nullptr && snapshot->lsn > tip) ||
                     now_us() - lead.idle_since_us.value_or(now_us()) >= kLongestIdleUs;
  const bool due = (flush ? tip : archive().covered()) < commit;
  if (!due) return;
  if (!lead.sync_goal.has_value()) lead.sync_goal = commit;
  const storage::Position last = uploadable();
  // A leader that stops cannot wait for the sync: it is handing over.
  if (last.lsn <= tip || (last.lsn < lead.sync_goal && !stopping())) return;
  lead.sync_goal.reset();
  LogUpload upload = next_upload(flush);
  upload.plan.last = last;
  run_upload(std::move(upload), last.lsn);
}

LogUpload Archiver::next_upload(bool flush) {
  return {.after = archive().tip(),
          .plan = task_.log.wal().plan(archive().tip().lsn.next()),
          .truncations = task_.log.truncations(),
          .writer = writer(),
          .room = persistence_.room().room_for_others(),
          .flush = flush,
          .now_us = now_us(),
          .flat = lacks_snapshot_for_hours()};
}

// The next upload follows at once, unless this one reaches the record `wanted`.
void Archiver::run_upload(LogUpload upload, Lsn wanted) {
  log_.next_us = now_us() + task_.options.archive_interval_s * kSecondUs;
  run(
      log_,
      [&uploader = *uploader_, upload = std::move(upload)](ArchiveJobs&) {
        return uploader.upload_next(upload);
      },
      [this, wanted](const absl::StatusOr<LogProgress>& progress) {
        if (absl::IsOutOfRange(progress.status()))
          start_borrowing(base::view(progress.status().message()));
        if (progress.ok()) take_progress(*progress, wanted);
      });
}

void Archiver::take_progress(const LogProgress& progress, Lsn wanted) {
  lead_->missing_log.note_found();
  archive().log_read(progress.last);
  lead_->needs_check |= progress.needs_check;
  // Only an upload of all waiting writes begins an interval.
  if (!progress.had_writes || progress.last < wanted) log_.next_us = 0;
  if (!lead_->idle_since_us.has_value()) lead_->idle_since_us = now_us();
  if (!progress.object.has_value()) return;
  lead_->idle_since_us.reset();
  archive().log_uploaded(*progress.object, progress.plain_bytes);
  history_watch_->note_log_upload();
  ++counts_.objects;
  counts_.bytes += progress.object->bytes;
}

// Beyond this, a snapshot is cheaper to upload and to restore than the log.
uint64_t Archiver::log_limit() const {
  const uint64_t usual = task_.options.snapshot_wal_size;
  const PublishedSnapshot* newest = persistence_.newest_snapshot();
  return std::max(usual == 0 ? uint64_t{1} << 30 : usual, newest != nullptr ? newest->bytes : 0);
}

// A cluster that was started empty by mistake must not add a history, which a restore would have to
// choose from. A restored one must, even without keys, or a restore would take its parent.
bool Archiver::is_empty() const {
  if (!archive().is(Phase::kNeedsChain) || lead_->has_history || archive().tip().lsn != Lsn{0})
    return false;
  // The restore of a deployment needs every shard's slots, even those without keys.
  if (const ShardStatus& shard = task_.features.shards; shard.has_map && !shard.alone_or_stopped)
    return false;
  return task_.keyspace().keys_of_clients() == 0 && !task_.keyspace().has_functions();
}

// An older kvorum-wal does not see the hours' folders, and would restore too little. So they are
// used only after a snapshot that it refuses.
bool Archiver::lacks_snapshot_for_hours() const {
  return archive().chain().newest_snapshot.writer.version < storage::kArchiveHoursVersion;
}

void Archiver::seek_snapshot() {
  constexpr int64_t kDayS = 86'400;
  Leadership& lead = *lead_;
  const auto period_ms =
      static_cast<uint64_t>(1000 * std::min(kDayS, task_.options.archive_keep_for_s));
  const uint64_t log_bytes = archive().log_bytes_since_snapshot();
  const storage::ArchiveWriter self = writer(), &last = archive().chain().newest_snapshot.writer;
  const bool old = log_bytes != 0 && self.uptime_ms >= last.uptime_ms + period_ms;
  // A long log soon makes the node take a snapshot anyway.
  const bool urgent = !archive().is(Phase::kCurrent) || old || lacks_snapshot_for_hours() ||
                      log_bytes / 2 >= log_limit();
  if (!urgent && log_bytes < log_limit()) {
    // No upload is due that would clear the error, so list the archive now.
    if (!bulk_.outcome.ok()) lead.check_us = 0;
    return;
  }
  if (is_empty() || task_.cluster->storage().keyspace_differs()) return;
  if (!lead.due_snapshot.has_value()) lead.due_snapshot = DueSnapshot{task_.log.commit().lsn};
  DueSnapshot& due = *lead.due_snapshot;
  if (due.file == nullptr) due.file = persistence_.retention().lend_snapshot(due.cut);
  if (due.file == nullptr) {
    if (urgent) persistence_.want_snapshot();
  } else if (due.file->lsn <= (archive().takes_log() ? archive().tip().lsn : uploadable().lsn)) {
    upload_snapshot();
  }
}

// The log waits for a chain's first snapshot, so that the archive never ends in records that cannot
// be restored. A later one waits for the log, and names its end.
void Archiver::upload_snapshot() {
  const std::shared_ptr<const PublishedSnapshot> file = std::move(lead_->due_snapshot->file);
  if (archive().is(Phase::kNeedsChain)) {
    if (!lead_->new_chain.has_value()) lead_->new_chain = NewChain{.since_us = now_us()};
    lead_->new_chain->cut = file->lsn;
  }
  const SnapshotUpload upload{file->path,
                              file->bytes,
                              archive().tip(),
                              writer(),
                              persistence_.room().room_for_others(),
                              archive().chain().write_ms,
                              lead_->due_snapshot->may_compress};
  bulk_.snapshot = file->lsn;
  run(
      bulk_, [upload, pin = file](ArchiveJobs& jobs) { return jobs.upload_snapshot(upload); },
      [this, first = archive().is(Phase::kNeedsChain),
       plain_bytes = archive().plain_bytes()](const absl::StatusOr<ArchiveObject>& object) {
        if (!object.ok() && first) survey_again();  // it may have arrived
        if (absl::IsDataLoss(object.status())) persistence_.want_snapshot();
        if (!object.ok()) {
          // Prune now: the store may be full, and retries would always run before pruning.
          if (!absl::IsCancelled(object.status()) && !uploads_only_log() && archive().takes_log() &&
              now_us() >= lead_->check_us)
            check_and_prune(/*sets_outcome=*/false);
          return;
        }
        task_.host.log(LogLevel::kInfo,
                       base::concat("archived the snapshot at lsn ", object->from.lsn.value(), ": ",
                                    object->bytes, " bytes"));
        ++counts_.objects;
        counts_.bytes += object->bytes;
        lead_->due_snapshot.reset();
        if (first) return archive().chain_begun(*object, now_us());
        archive().snapshot_uploaded(*object, plain_bytes, now_us());
      });
}

void Archiver::check_and_prune(bool sets_outcome) {
  const int64_t keep_s = task_.options.archive_keep_for_s;
  const storage::ArchiveWriter self = writer();
  const storage::PruneRequest request{archive().tip(), static_cast<uint64_t>(keep_s) * 1000,
                                      static_cast<uint64_t>(task_.clock.now_ms()), self.uptime_ms};
  run(
      bulk_,
      [self, request, origin = own_origin()](ArchiveJobs& jobs) {
        return jobs.check_and_prune(self.incarnation, request, origin);
      },
      [this,
       pause_s = std::clamp<int64_t>(keep_s / 8, 1, 3600)](const absl::StatusOr<bool>& whole) {
        if (!whole.ok()) return;
        lead_->check_us = now_us() + pause_s * kSecondUs;
        if (*whole || !archive().is(Phase::kCurrent)) return;
        archive().objects_lost(now_us());
        lead_->due_snapshot.reset();
        task_.host.log(LogLevel::kError,
                       "ALARM: objects are missing from the archive; it gets a new snapshot. Check "
                       "its mount, or the bucket's lifecycle rules");
      },
      sets_outcome);
}

void Archiver::note_other_histories() {
  run(
      bulk_,
      [incarnation = task_.log.disk().identity().incarnation, origin = own_origin()](
          ArchiveJobs& jobs) { return jobs.note_other_histories(incarnation, origin); },
      [](const absl::StatusOr<size_t>&) {}, /*sets_outcome=*/false);
}

storage::ArchiveWriter Archiver::writer() const {
  const storage::Identity& identity = task_.log.disk().identity();
  return {identity.incarnation, std::max(identity.version, task_.cluster->storage().version()),
          !task_.cluster->storage().has_peers(), archive().uptime_ms(now_us())};
}

OwnOrigin Archiver::own_origin() const {
  OwnOrigin origin = storage::parse_origin_text(
      task_.log.disk().identity().incarnation,
      storage::system_string(task_.keyspace(), storage::kRestoredFromKey));
  // The cluster may have taken writes since this process started.
  const int64_t started_ms = task_.clock.now_ms() - (now_us() - started_us_) / 1000;
  if (origin.has_value()) origin->unix_ms = static_cast<uint64_t>(started_ms);
  return origin;
}

// --- Figures.

std::optional<ArchiveFigures> Archiver::figures() const {
  if (!uploader_.has_value()) return std::nullopt;
  ArchiveFigures figures{
      .location = log_.jobs->access().store.shown(), .state = "standby", .counts = counts_};
  if (!lead_.has_value() || lead_->has_ended()) return figures;
  figures.leads = true;
  figures.state = is_empty() ? "empty" : archive().is(Phase::kCurrent) ? "current" : "starting";
  figures.lsn = archive().covered().value();
  figures.lag_ms = lead_->lag.lag_ms(now_us(), archive().covered());
  if (archive().is(Phase::kRepairing)) {  // the log that is uploaded meanwhile cannot be restored
    figures.lag_ms = std::max<int64_t>(figures.lag_ms, (now_us() - archive().since_us()) / 1000);
  }
  if (figures.lsn != 0) {
    const uint64_t written_ms = archive().chain().write_ms != 0
                                    ? archive().chain().write_ms
                                    : storage::HybridLogicalClock::wall_ms(archive().tip().hlc);
    figures.age_ms = std::max<int64_t>(0, task_.clock.now_ms() - static_cast<int64_t>(written_ms));
  }
  const int64_t patience_ms = 1000 * (task_.options.archive_interval_s + 25);
  figures.alarm = figures.lag_ms >= patience_ms;
  for (const Worker* worker : {&bulk_, &log_}) {
    if (worker->outcome.ok()) continue;
    figures.state = "failing";
    figures.trouble = base::view(worker->outcome.message());
    figures.alarm |= (now_us() - worker->failing_since_us) / 1000 >= patience_ms;
  }
  return figures;
}

}  // namespace kvorum::server
