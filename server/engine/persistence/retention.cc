#include "server/engine/persistence/retention.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "base/text.h"
#include "server/engine/interfaces/cluster_interface.h"
#include "server/engine/log/disk_writer.h"
#include "server/engine/persistence/cluster_storage.h"
#include "storage/log/recovery_aside.h"
#include "storage/log/segment_files.h"
#include "storage/log/wal.h"

namespace kvorum::server {

using storage::Lsn;

struct Retention::Job {
  std::unique_ptr<storage::RetireJob> log;  // may be null
  std::string reused;                       // the snapshot that becomes the spare; may be empty
  std::vector<std::string> removed;
  std::optional<KeptMoments> moments;  // to be saved
  uint64_t copy_bytes = 0;             // to be freed by removing copies
  std::vector<std::string> removed_copies;
  storage::SpareSnapshot spare;
  uint64_t held_bytes = 0;  // that the spare should have; 0: leave it as it is
  absl::Status status;
};

void Retention::start(std::vector<PublishedSnapshot> snapshots, storage::SpareSnapshot spare,
                      KeptMoments moments, int64_t log_time_ms) {
  snapshots_ = std::move(snapshots);
  moments_ = saved_moments_ = moments;
  // A flush that was replayed counts as a new one, as its time may not have been saved.
  before_flush_ = newest_lsn();
  if (task_.options.keep_lsn != 0) {
    moments_.asked =
        KeptMoment{Lsn{static_cast<uint64_t>(task_.options.keep_lsn)}, task_.clock.now_ms()};
  }
  spare_ = std::move(spare);
  ages_.set_keep(keep_for_ms());
  std::vector<LogAges::Snapshot> earlier;
  for (const PublishedSnapshot& each : snapshots_) {
    earlier.push_back({each.lsn, static_cast<int64_t>(each.wall_ms)});
  }
  ages_.start(earlier, std::min(log_time_ms, task_.clock.now_ms()), monotonic_ms());
  saved_ms_ = monotonic_ms();
  if (!earlier.empty()) saved_unix_ms_ = earlier.back().unix_ms;
  note_backlog();
  // The last process may have ended before it had removed what the backlog had left behind.
  if (task_.regions().active) held_from_ = Lsn{0};
}

int64_t Retention::last_save_unix_ms() const {
  return saved_unix_ms_ != 0 ? saved_unix_ms_ : task_.clock.now_ms() - newest_age_ms();
}

int64_t Retention::keep_for_ms() const { return task_.options.keep_for_s * 1000; }

int64_t Retention::monotonic_ms() const { return task_.clock.monotonic_us() / 1000; }

BacklogHold::Files Retention::held() const {
  return backlog_.files(snapshots_, task_.log.wal().oldest_lsn());
}

void Retention::tick() {
  ages_.set_keep(keep_for_ms());
  ages_.note(task_.log.last().lsn, monotonic_ms());
  note_backlog();
  note_moments();
  // A new flush need not be saved at once: until a retirement, a start finds it in the log.
  if (saved_moments_.asked != moments_.asked ||
      saved_moments_.flushes.size() > moments_.flushes.size())
    retire();
  if (backlog_.from() == Lsn::max() && held_from_ == Lsn::max()) return;
  const Lsn held_from = held().first_lsn;
  if (held_from > held_from_) return retire();
  held_from_ = held_from;
}

void Retention::note_backlog() {
  backlog_.note(task_.regions().backlog_from,
                {.applied = task_.log.applied().lsn,
                 .safe = std::min(task_.log.commit().lsn, task_.log.wal().synced().lsn),
                 .last_undo = task_.log.generation_of_last_undo()});
}

void Retention::note_moments() {
  const int64_t now_ms = task_.clock.now_ms();
  if (task_.keyspace().take_flushed()) moments_.add_flush({before_flush_, now_ms}, newest_lsn());
  before_flush_ = task_.log.applied().lsn;
  moments_.erase_if([&](const KeptMoment& moment) {
    return (now_ms - moment.since_unix_ms) / 1000 >= task_.options.keep_moments_for_s ||
           files_of_moment(moment.lsn).first_lsn == Lsn::max();
  });
  if (!task_.options.archive.empty()) moments_.flushes.clear();
}

BacklogHold::Files Retention::files_of_moment(Lsn lsn) const {
  if (lsn == Lsn::max()) return {};
  const Lsn oldest = task_.log.wal().oldest_lsn();
  const BacklogHold::Files files = BacklogHold::files_from(lsn.next(), snapshots_, oldest);
  return files.base.has_value() || oldest == Lsn{1} ? files : BacklogHold::Files();
}

bool Retention::keep_moment(Lsn lsn) {
  if (files_of_moment(lsn).first_lsn == Lsn::max()) return false;
  note_moments();
  if (moments_.asked.has_value()) lsn = std::min(lsn, moments_.asked->lsn);
  moments_.asked = KeptMoment{lsn, task_.clock.now_ms()};
  return true;
}

bool Retention::give_up_oldest_moment() {
  if (retiring_) return false;  // that may free enough
  const Lsn oldest = moments_.oldest();
  if (files_of_moment(oldest).first_lsn > newest_lsn()) return false;  // it takes no room
  task_.host.log(LogLevel::kWarning,
                 base::concat("the data of lsn ", oldest.value(),
                              " is no longer kept for recovery, as the log since then takes too "
                              "much of the disk; an archive would keep it"));
  moments_.erase_if([oldest](const KeptMoment& moment) { return moment.lsn == oldest; });
  return true;
}

const PublishedSnapshot* Retention::before_backlog() const {
  const std::optional<size_t> base = held().base;
  return base.has_value() ? &snapshots_[*base] : nullptr;
}

void Retention::add(PublishedSnapshot snapshot) {
  std::erase_if(snapshots_, [&](const PublishedSnapshot& each) {
    const bool overtaken = each.lsn >= snapshot.lsn;
    // One with the same cut had the same name: its file was replaced.
    if (overtaken && each.path != snapshot.path) dropped_.push_back(each.path);
    return overtaken;
  });
  snapshots_.push_back(std::move(snapshot));
  saved_ms_ = monotonic_ms();
  saved_unix_ms_ = task_.clock.now_ms();
}

void Retention::give_back(storage::SpareSnapshot spare) {
  if (spare.path.empty()) return;
  if (!spare_.path.empty()) dropped_.push_back(std::exchange(spare_.path, {}));
  spare_ = std::move(spare);
}

uint64_t Retention::bytes_between(Lsn first, Lsn end) const {
  if (first >= end) return 0;
  return task_.log.wal().bytes_since(first.previous()) -
         task_.log.wal().bytes_since(end.previous());
}

uint64_t Retention::history_bytes() const {
  if (snapshots_.empty()) return 0;
  const BacklogHold::Files kept = held();
  uint64_t bytes = bytes_between(Lsn{1}, std::min(newest_lsn().next(), kept.first_lsn));
  for (size_t i = 0; i + 1 < snapshots_.size(); ++i) {
    if (!kept.keeps(i)) bytes += snapshots_[i].bytes;
  }
  return bytes;
}

uint64_t Retention::bytes_to_free() const {
  return bytes_between(newest_lsn().next(), backlog_.from());
}

uint64_t Retention::backlog_bytes() const {
  return bytes_between(snapshot_is_futile() ? held().first_lsn : backlog_.from(), Lsn::max());
}

size_t Retention::oldest_wanted(Lsn& first_lsn) const {
  // What is kept must start with a snapshot: the newest one that is as old as the options want.
  const storage::Wal& wal = task_.log.wal();
  const Lsn old_enough = ages_.old_enough(monotonic_ms());
  size_t first = 0;
  bool reached = false;
  for (size_t i = 0; i < snapshots_.size(); ++i) {
    if (snapshots_[i].lsn > old_enough) continue;
    if (wal.bytes_since(snapshots_[i].lsn) < task_.options.keep_bytes) continue;
    first = i;
    reached = true;
  }
  first_lsn = snapshots_[first].lsn.next();
  // A log from its first record on needs no snapshot before it.
  if (!reached && wal.oldest_lsn() == Lsn{1}) first_lsn = Lsn{1};
  if (old_enough < first_lsn) first_lsn = old_enough.next();
  // Keep the log for followers that are not far behind, which then need no snapshot.
  for (const Lsn position : task_.cluster->storage().follower_positions()) {
    const bool near = wal.bytes_since(position) <= 2 * task_.options.snapshot_wal_size;
    if (near) first_lsn = std::min(first_lsn, position.next());
  }
  task_.log.pins().for_each([&](Lsn pin) {
    if (pin < first_lsn) first_lsn = pin.next();
  });
  return first;
}

uint64_t Retention::add_excess(uint64_t excess, size_t& first, Lsn& first_lsn) const {
  const BacklogHold::Files kept = held();
  uint64_t freed = 0;
  while (freed < excess) {
    const Lsn behind = snapshots_[first].lsn.next();
    if (first_lsn < behind) {
      Lsn end = behind;  // a pin gives way only if the log before it is not enough
      task_.log.pins().for_each([&](Lsn pin) {
        if (first_lsn <= pin && pin < end) end = pin.next();
      });
      freed += bytes_between(first_lsn, std::min(end, kept.first_lsn));
      first_lsn = end;
    } else if (first + 1 < snapshots_.size()) {
      if (!kept.keeps(first)) freed += snapshots_[first].bytes;
      ++first;
    } else {
      return excess - freed;
    }
  }
  return 0;
}

void Retention::retire(uint64_t excess, bool may_reuse) {
  if (retiring_) return;  // tried again for each new snapshot
  note_backlog();
  const BacklogHold::Files kept = held();
  held_from_ = kept.first_lsn;
  note_moments();
  while (excess > 0 && give_up_oldest_moment()) {
  }
  const BacklogHold::Files wanted = files_of_moment(moments_.oldest());
  // Each moment keeps its own snapshot, so that the older ones can go before it.
  std::vector<std::optional<size_t>> bases;
  for (const Lsn lsn : moments_.lsns()) bases.push_back(files_of_moment(lsn).base);
  storage::Wal& wal = task_.log.wal();
  size_t first = 0;
  Lsn first_lsn{1};
  uint64_t excess_left = excess;
  if (!snapshots_.empty()) {
    first = oldest_wanted(first_lsn);
    excess_left = add_excess(excess, first, first_lsn);
  }
  // A snapshot may be ahead of what this node has synced in its log, if other nodes have committed
  // it.
  first_lsn = std::min({first_lsn, wal.synced().lsn.next(), kept.first_lsn, wanted.first_lsn});

  auto job = std::make_shared<Job>();
  if (std::exchange(saved_moments_, moments_) != moments_) job->moments = moments_;
  job->copy_bytes = excess_left;
  job->log = wal.retire_before(first_lsn, excess == 0);
  job->removed = std::exchange(dropped_, {});
  std::erase_if(job->removed, [this](const std::string& path) {  // another may have its name now
    return std::any_of(snapshots_.begin(), snapshots_.end(),
                       [&](const PublishedSnapshot& each) { return each.path == path; });
  });
  size_t index = 0;
  for (PublishedSnapshot& snapshot : std::exchange(snapshots_, {})) {
    if (index >= first || kept.keeps(index) || wanted.keeps(index) ||
        std::ranges::contains(bases, std::optional<size_t>(index))) {
      snapshots_.push_back(std::move(snapshot));
    } else {
      job->removed.push_back(std::move(snapshot.path));
    }
    ++index;
  }
  // Do not overwrite one that is being sent: it is read to its end, even without its name.
  bool reuses = may_reuse && spare_.path.empty() && !job->removed.empty();
  pinned_.for_each([&](const auto& each) { reuses = reuses && each.path != job->removed.back(); });
  if (reuses) {
    job->reused = std::move(job->removed.back());
    job->removed.pop_back();
  }
  start(std::move(job));
}

void Retention::hold(uint64_t bytes) {
  if (retiring_ || spare_.bytes >= bytes) return;
  auto job = std::make_shared<Job>();
  job->spare = take_spare();
  job->held_bytes = bytes;
  start(std::move(job));
}

void Retention::release_spares(uint64_t bytes) {
  spares_to_release_ = std::max(spares_to_release_, bytes);
  if (retiring_) return;
  auto job = std::make_shared<Job>();
  job->log = task_.log.wal().release_spares(std::exchange(spares_to_release_, 0));
  if (job->log != nullptr) start(std::move(job));
}

void Retention::start(std::shared_ptr<Job> job) {
  retiring_ = true;
  reserving_ = job->held_bytes > 0 || !job->reused.empty();
  task_.host.run(
      Lane::kBackground, [this, job] { run(*job); },
      [this, job, newest = newest_lsn()] {
        finish(*job);
        if (newest_lsn() != newest) retire();  // a snapshot has come meanwhile
        if (spares_to_release_ > 0) release_spares(spares_to_release_);
      });
}

// Runs on the background thread.
void Retention::run(Job& job) const {
  storage::FileSystem& files = task_.host.file_system();
  if (job.moments.has_value())
    job.status = write_kept_moments(files, task_.log.disk().directory(), *job.moments);
  if (job.log != nullptr) job.log->run();
  if (job.held_bytes > 0) {
    auto spare = storage::grow_spare_snapshot(files, task_.log.disk().directory(), job.spare,
                                              job.held_bytes);
    job.status.Update(spare.status());
    if (spare.ok()) job.spare = *std::move(spare);
  }
  for (const std::string& path : job.removed) job.status.Update(files.remove(path));
  if (job.copy_bytes > 0) {
    auto copies = storage::remove_copies(files, task_.log.disk().directory(), job.copy_bytes);
    job.status.Update(copies.status());
    if (copies.ok()) job.removed_copies = *std::move(copies);
  }
  if (job.reused.empty()) return;
  auto spare = storage::make_spare_snapshot(files, task_.log.disk().directory(), job.reused);
  job.status.Update(spare.status());
  if (spare.ok()) job.spare = *std::move(spare);
}

void Retention::finish(Job& job) {
  retiring_ = reserving_ = false;
  if (job.log != nullptr) job.status.Update(task_.log.wal().finish(std::move(job.log)));
  give_back(std::move(job.spare));
  for (const std::string& name : job.removed_copies) {
    task_.host.log(LogLevel::kWarning,
                   base::concat("little room is left on the disk: ", name,
                                ", which was kept only for inspection, is removed"));
  }
  if (job.status.ok()) return;
  task_.host.log(LogLevel::kWarning,
                 base::concat("old files could not be removed: ", job.status.message()));
}

}  // namespace kvorum::server
