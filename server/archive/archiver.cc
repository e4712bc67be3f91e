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

Archiver::Archiver(TaskContext& task, Persistence& persistence)
    : task_(task),
      persistence_(persistence),
      hold_(task.log),
      started_us_(task.host.monotonic_us()) {
  if (task.options.archive.empty()) return;
  const auto location = storage::parse_archive_location(task.options.archive);
  CHECK(location.ok()) << "the option table has checked it";
  shown_ = location->shown;
  log_.jobs = make_jobs(task, *location);
  bulk_.jobs = make_jobs(task, *location);
}

bool Archiver::tick() {
  constexpr int64_t kTickUs = 50'000;
  if (shown_.empty() || !task_.cluster.status.started || now_us() < tick_us_) return false;
  tick_us_ = now_us() + kTickUs;
  follow_leadership();
  std::optional<Lsn> needed;
  if (lead_.has_value()) {
    const Lsn commit = task_.log.commit().lsn;
    lead_->lag.note(now_us(), commit, is_empty() ? commit : lead_->covered());
    start_log_job();
    start_bulk_job();
    if (lead_->snapshot_to_upload != nullptr) needed = lead_->snapshot_to_upload->lsn;
    if (!lead_->needs_new_chain) needed = lead_->tip.lsn;
  }
  hold_.tick(now_us(), needed, log_limit());
  return false;
}

void Archiver::follow_leadership() {
  const RecordLog& log = task_.log;
  if (lead_.has_value() && (!log.leading() || log.term() != lead_->term)) lead_.reset();
  if (lead_.has_value() || !log.leading()) return;
  lead_ = Leadership{.term = log.term(), .uptime_offset_ms = -now_us() / 1000};
  for (Worker* worker : {&log_, &bulk_}) note_outcome(*worker, absl::OkStatus());
  log_.next_us = bulk_.next_us = 0;
}

void Archiver::start_log_job() {
  if (stopping() && log_.trouble.empty()) log_.next_us = 0;
  if (is_free(log_)) lead_->surveyed ? upload_log() : survey();
}

void Archiver::start_bulk_job() {
  // A store that was mounted during the pause after a failure may have a chain to go on with.
  const bool survey_is_stale = lead_->surveyed && lead_->surveyed_us < bulk_.next_us;
  if (is_free(bulk_) && lead_->needs_new_chain && survey_is_stale) survey_again();
  if (is_free(bulk_) && lead_->surveyed && !stopping()) seek_snapshot();
  if (!is_free(bulk_) || lead_->needs_new_chain) return;
  if (std::exchange(lead_->needs_check, false)) lead_->check_us = 0;
  if (now_us() >= lead_->check_us) check_and_prune();
}

// Starts the last upload at once, as a leader hands over meanwhile so that writes do not wait.
bool Archiver::may_stop() {
  constexpr int64_t kAskedAgainUs = 500'000;  // otherwise the stop was aborted
  if (shown_.empty() || !task_.cluster.status.started) return true;
  if (!stopping()) log_.next_us = 0;  // also after a failure, once
  stopping_until_us_ = now_us() + kAskedAgainUs;
  follow_leadership();
  if (lead_.has_value()) start_log_job();
  if (log_.busy) return false;
  if (!lead_.has_value() || !log_.trouble.empty()) return true;
  return lead_->surveyed && (lead_->needs_new_chain || lead_->covered() >= task_.log.commit().lsn);
}

void Archiver::close() {
  if (shown_.empty()) return;
  if (lead_.has_value() && lead_->covered() < task_.log.commit().lsn && !is_empty()) {
    task_.host.log(
        LogLevel::kWarning,
        base::concat("stopping before the archive is complete: it may lack records up to lsn ",
                     task_.log.commit().lsn.value()));
  }
  log_.jobs->cancel();
  bulk_.jobs->cancel();
}

// --- Jobs.

// `work` gets the worker's ArchiveJobs on its thread, and returns a StatusOr. `done` gets that on
// the loop, unless the leadership has ended.
template <typename Work, typename Done>
void Archiver::run(Worker& worker, Work work, Done done) {
  worker.busy = true;
  auto result = std::make_shared<decltype(work(*worker.jobs))>();
  task_.host.run(
      worker.lane, [&jobs = *worker.jobs, work = std::move(work), result] { *result = work(jobs); },
      [this, &worker, term = lead_->term, done = std::move(done), result] {
        worker.busy = false;
        if (!lead_.has_value() || lead_->term != term) return;
        note_outcome(worker, result->status());
        done(*result);
      });
}

void Archiver::note_outcome(Worker& worker, const absl::Status& status) {
  if (status.ok() || absl::IsOutOfRange(status)) {  // a gap is no fault of the store
    worker.trouble.clear();
    worker.pause_us = 0;
    return;
  }
  ++counts_.failures;
  if (worker.trouble.empty()) worker.failing_since_us = now_us();
  const std::string_view reason = base::view(status.message());
  if (worker.trouble.empty()) {
    task_.host.log(LogLevel::kWarning, base::concat("cannot use the archive: ", reason));
  }
  worker.trouble = reason;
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
  // Only with a record of its own term has this node all that earlier leaders have uploaded.
  const storage::Position last = uploadable();
  if (last.term != lead_->term) return;
  const Lsn oldest = task_.log.wal().oldest_lsn();
  storage::LogPlan plan = task_.log.wal().plan(oldest);
  plan.last = last;
  run(
      log_,
      [plan, oldest, origin = own_origin()](ArchiveJobs& jobs) {
        return jobs.survey(plan, oldest, origin);
      },
      [this, oldest](const absl::StatusOr<ArchiveSurvey>& found) {
        if (found.ok()) take_survey(*found, oldest);
      });
}

void Archiver::survey_again() {
  lead_->surveyed = false;
  log_.next_us = 0;
}

void Archiver::take_survey(const ArchiveSurvey& found, Lsn oldest) {
  lead_->surveyed = true;
  lead_->surveyed_us = now_us();
  lead_->has_history = found.has_history;
  if (found.own.has_value()) return continue_at(*found.own);
  // In a cluster a term and an lsn name one record. Copies of a standalone node may share both.
  const auto own = std::ranges::find_if(found.earlier, [this](const auto& each) {
    return task_.cluster->storage().has_peers() &&
           task_.cluster->quorum().term_at(each.tip.lsn) == each.tip.term;
  });
  constexpr std::string_view kReason = "this node's log does not go back that far";
  if (own == found.earlier.end()) {
    if (!found.earlier.empty() && !lead_->gap_logged)
      log_gap(found.earlier.front().tip.lsn, kReason);
    return;
  }
  if (own->tip == lead_->tip) return;
  continue_at(*own);
  if (own->tip.lsn.next() != oldest) note_gap(kReason);
}

void Archiver::continue_at(const storage::Continuation& found) {
  lead_->tip = found.tip;
  lead_->needs_new_chain = false;
  lead_->uptime_offset_ms =
      std::max(lead_->uptime_offset_ms, static_cast<int64_t>(found.uptime_ms) - now_us() / 1000);
  lead_->snapshot = found.newest_snapshot;
  lead_->log_bytes = found.log_bytes_since;
  lead_->write_ms = found.write_ms;
  if (!found.needs_snapshot) {
    lead_->lacks_snapshot_since_us.reset();
  } else if (!lead_->lacks_snapshot()) {
    lead_->lacks_snapshot_since_us = now_us();
  }
  lead_->wanted_cut = Lsn{0};
}

void Archiver::log_gap(Lsn after, std::string_view reason) {
  lead_->gap_logged = true;
  task_.host.log(LogLevel::kError,
                 base::concat("ALARM: the archive has a gap after lsn ", after.value(),
                              ", and begins anew with a snapshot: ", reason));
}

void Archiver::note_gap(std::string_view reason) {
  log_gap(lead_->tip.lsn, reason);
  lead_->needs_new_chain = true;
  lead_->idle_until = Lsn{0};
  lead_->wanted_cut = Lsn{0};
  lead_->snapshot_to_upload = nullptr;
}

void Archiver::upload_log() {
  Leadership& lead = *lead_;
  const Lsn commit = task_.log.commit().lsn;
  // Idle records wait for a write, unless a snapshot waits for them, or a node may soon drop them.
  const bool flush =
      (lead.snapshot_to_upload != nullptr && lead.snapshot_to_upload->lsn > lead.tip.lsn) ||
      hold_.may_lose_soon(lead.tip.lsn);
  const bool due = (flush ? lead.tip.lsn : lead.covered()) < commit;
  if (lead.needs_new_chain || !due) return;
  if (lead.sync_goal == Lsn{0}) lead.sync_goal = commit;
  const storage::Position last = uploadable();
  // A leader that stops cannot wait for the sync: it is handing over.
  if (last.lsn <= lead.tip.lsn || (last.lsn < lead.sync_goal && !stopping())) return;
  lead.sync_goal = Lsn{0};
  LogUpload upload{.after = lead.tip,
                   .plan = task_.log.wal().plan(lead.tip.lsn.next()),
                   .truncations = task_.log.truncations(),
                   .writer = writer(),
                   .room = persistence_.room_for_others(),
                   .flush = flush,
                   .now_us = now_us()};
  upload.plan.last = last;
  log_.next_us = now_us() + task_.options.archive_interval_s * kSecondUs;
  run(
      log_, [upload = std::move(upload)](ArchiveJobs& jobs) { return jobs.upload_log(upload); },
      [this, last](const absl::StatusOr<LogProgress>& progress) {
        if (absl::IsOutOfRange(progress.status()))
          note_gap(base::view(progress.status().message()));
        if (progress.ok()) take_progress(*progress, last.lsn);
      });
}

void Archiver::take_progress(const LogProgress& progress, Lsn wanted) {
  lead_->idle_until = progress.last;
  lead_->needs_check |= progress.needs_check;
  // Only an upload of all waiting writes begins an interval.
  if (!progress.had_writes || progress.last < wanted) log_.next_us = 0;
  if (!progress.object.has_value()) return;
  lead_->tip = progress.object->to;
  if (progress.object->write_ms != 0) lead_->write_ms = progress.object->write_ms;
  lead_->log_bytes += progress.object->bytes;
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
  if (!lead_->surveyed || lead_->has_history || lead_->tip.lsn != Lsn{0}) return false;
  // The restore of a deployment needs every shard's slots, even those without keys.
  if (const ShardStatus& shard = task_.changes.shards(); shard.has_map && !shard.alone_or_stopped)
    return false;
  return task_.keyspace().keys_of_clients() == 0 && !task_.keyspace().has_functions();
}

void Archiver::seek_snapshot() {
  constexpr int64_t kDayS = 86'400;
  Leadership& lead = *lead_;
  const auto period_ms =
      static_cast<uint64_t>(1000 * std::min(kDayS, task_.options.archive_keep_for_s));
  const bool old =
      lead.log_bytes != 0 && writer().uptime_ms >= lead.snapshot.writer.uptime_ms + period_ms;
  // A long log soon makes the node take a snapshot anyway.
  const bool urgent =
      lead.needs_new_chain || lead.lacks_snapshot() || old || lead.log_bytes / 2 >= log_limit();
  if (!urgent && lead.log_bytes < log_limit()) {
    // No upload is due that would clear the error, so list the archive now.
    if (!bulk_.trouble.empty()) lead.check_us = 0;
    return;
  }
  if (is_empty() || task_.cluster->storage().keyspace_differs()) return;
  if (lead.wanted_cut == Lsn{0}) lead.wanted_cut = task_.log.commit().lsn;
  if (lead.snapshot_to_upload == nullptr)
    lead.snapshot_to_upload = persistence_.lend_snapshot(lead.wanted_cut);
  if (lead.snapshot_to_upload == nullptr) {
    if (urgent) persistence_.want_snapshot();
  } else if (lead.snapshot_to_upload->lsn <=
             (lead.needs_new_chain ? uploadable().lsn : lead.tip.lsn)) {
    upload_snapshot();
  }
}

// The log waits for a chain's first snapshot, so that the archive never ends in records that cannot
// be restored. A later one waits for the log, and names its end.
void Archiver::upload_snapshot() {
  const SnapshotUpload upload{lead_->snapshot_to_upload->path,
                              lead_->snapshot_to_upload->bytes,
                              lead_->tip,
                              writer(),
                              persistence_.room_for_others(),
                              lead_->write_ms};
  run(
      bulk_,
      [upload, pin = lead_->snapshot_to_upload](ArchiveJobs& jobs) {
        return jobs.upload_snapshot(upload);
      },
      [this, first = lead_->needs_new_chain,
       log_bytes = lead_->log_bytes](const absl::StatusOr<ArchiveObject>& object) {
        lead_->snapshot_to_upload = nullptr;
        if (!object.ok() && first) survey_again();  // it may have arrived
        if (absl::IsDataLoss(object.status())) persistence_.want_snapshot();
        if (!object.ok()) return;
        task_.host.log(LogLevel::kInfo,
                       base::concat("archived the snapshot at lsn ", object->from.lsn.value(), ": ",
                                    object->bytes, " bytes"));
        ++counts_.objects;
        counts_.bytes += object->bytes;
        if (first) {
          lead_->tip = object->from;
          lead_->needs_new_chain = false;
        }
        lead_->snapshot = *object;
        lead_->log_bytes -= log_bytes;
        lead_->lacks_snapshot_since_us.reset();
        lead_->wanted_cut = Lsn{0};
      });
}

void Archiver::check_and_prune() {
  const int64_t keep_s = task_.options.archive_keep_for_s;
  const storage::ArchiveWriter self = writer();
  const storage::PruneRequest request{lead_->tip, static_cast<uint64_t>(keep_s) * 1000,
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
        if (*whole || lead_->lacks_snapshot()) return;
        lead_->lacks_snapshot_since_us = now_us();
        task_.host.log(LogLevel::kError,
                       "ALARM: objects are missing from the archive; it gets a new snapshot");
      });
}

storage::ArchiveWriter Archiver::writer() const {
  const storage::Identity& identity = task_.log.disk().identity();
  return {identity.incarnation, std::max(identity.version, task_.cluster->storage().version()),
          !task_.cluster->storage().has_peers(),
          static_cast<uint64_t>(now_us() / 1000 + lead_->uptime_offset_ms)};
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
  if (shown_.empty()) return std::nullopt;
  ArchiveFigures figures{.location = shown_, .state = "standby", .counts = counts_};
  if (!lead_.has_value()) return figures;
  figures.leads = true;
  const bool restorable = !lead_->needs_new_chain && !lead_->lacks_snapshot();
  figures.state = is_empty() ? "empty" : restorable ? "current" : "starting";
  figures.lsn = lead_->covered().value();
  figures.lag_ms = lead_->lag.lag_ms(now_us(), lead_->covered());
  if (lead_->lacks_snapshot()) {  // the log that is uploaded meanwhile cannot be restored
    figures.lag_ms =
        std::max<int64_t>(figures.lag_ms, (now_us() - *lead_->lacks_snapshot_since_us) / 1000);
  }
  if (figures.lsn != 0) {
    const uint64_t written_ms = lead_->write_ms != 0
                                    ? lead_->write_ms
                                    : storage::HybridLogicalClock::wall_ms(lead_->tip.hlc);
    figures.age_ms = std::max<int64_t>(0, task_.clock.now_ms() - static_cast<int64_t>(written_ms));
  }
  const int64_t patience_ms = 1000 * (task_.options.archive_interval_s + 25);
  figures.alarm = figures.lag_ms >= patience_ms;
  for (const Worker* worker : {&bulk_, &log_}) {
    if (worker->trouble.empty()) continue;
    figures.state = "failing";
    figures.trouble = worker->trouble;
    figures.alarm |= (now_us() - worker->failing_since_us) / 1000 >= patience_ms;
  }
  return figures;
}

}  // namespace kvorum::server
