#include "server/engine/persistence/persistence.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "server/engine/host/random_hex.h"
#include "server/engine/interfaces/cluster_interface.h"
#include "server/engine/log/disk_writer.h"
#include "server/engine/options/cluster_options.h"
#include "server/engine/persistence/cluster_storage.h"
#include "server/engine/persistence/dump.h"
#include "server/engine/persistence/loader.h"
#include "server/engine/persistence/region_fsync.h"
#include "server/engine/persistence/sector_choice.h"
#include "server/engine/persistence/start_checks.h"
#include "server/engine/persistence/wal_start.h"
#include "server/engine/session/session_token.h"
#include "storage/log/wal.h"

namespace kvorum::server {

namespace {
constexpr int64_t kCheckIntervalUs = 1'000'000;  // for a snapshot that is due

// A fresh identity, for a directory that has none yet. A cluster of several is born when all of
// them are there (birth.h); a lone node is born at once.
storage::Identity newborn(const Options& options, Host& host) {
  storage::Identity identity;
  identity.node = storage::NodeId{static_cast<uint16_t>(options.id)};
  if (!lists_others(options)) {
    identity.incarnation = random_id(host);
    identity.version = host.newest_version();
  }
  identity.instance = random_id(host);
  identity.hash_seed = host.random();
  identity.partition_count = storage::kPartitionCount;
  return identity;
}

absl::Status differing_keyspace() {
  return absl::FailedPreconditionError(
      "the keyspace of this node differs from the majority's: back up another node");
}

// A snapshot names the members, so it waits until the log's newest membership is applied. A node
// that is removed or cut off may never learn whether that one is committed.
bool waits_for_membership(const ClusterStorage& cluster) {
  return !cluster.keyspace_dropped() && !cluster.snapshot_label(/*another_node=*/false).has_value();
}

// An error once a snapshot or backup has waited for that as long as a write would.
absl::Status check_membership_wait(const TaskContext& task, int64_t since_us) {
  if (task.clock.monotonic_us() - since_us < 1000 * task.options.write_timeout_ms ||
      !waits_for_membership(task.cluster->storage()))
    return absl::OkStatus();
  return absl::UnavailableError(
      "this node does not know whether the last change of members is committed: try again, or use "
      "another node");
}

}  // namespace

Persistence::Persistence(const TaskContext& task, Events events)
    : task_(task),
      events_(std::move(events)),
      taker_(task.host, task.log,
             [this](const SnapshotTaker::Outcome& outcome) { snapshot_taken(outcome); }),
      budget_(task),
      backup_(task.host, task.log),
      retention_(task),
      room_(task, retention_, taker_,
            {.begins_soon =
                 [this] { return snapshot_requested_ && (awaits_disk_ || backup_.writing()); },
             .may_begin = [this] { return may_try_snapshot(); }}),
      schedule_(task, retention_, room_),
      fetch_(task, retention_, room_, schedule_),
      dump_(std::make_unique<Dump>(task, *this)) {}

Persistence::~Persistence() = default;

ClusterStorage& Persistence::cluster() const { return task_.cluster->storage(); }

absl::Status Persistence::open() {
  absl::StatusOr<storage::DataDirectory> directory = storage::open_data_directory(
      task_.host.file_system(), task_.options.data_dir, newborn(task_.options, task_.host),
      task_.host.newest_version(), task_.options.data_dir_is_shared);
  if (!directory.ok()) return directory.status();
  directory_ = *std::move(directory);
  sector_bytes_ = choose_sector_bytes(task_.host, task_.options);
  return cluster().admit(directory_, [this] { load(); });
}

void Persistence::load() {
  task_.changes.reset(directory_.identity.hash_seed);
  replication_id_ = replication_id_of(directory_.identity.incarnation);
  Loader::Settings settings;
  settings.identity = directory_.identity;
  settings.directory = directory_.path;
  settings.member = cluster().has_peers();
  settings.witness = !task_.options.role().holds_data;
  settings.sector_bytes = sector_bytes_;
  settings.kernel_boot = task_.host.kernel_boot();
  settings.reset = [this]() -> storage::Keyspace& {
    task_.changes.reset(directory_.identity.hash_seed);
    return task_.keyspace();
  };
  loader_ = std::make_unique<Loader>(
      task_.host, task_.keyspace(), std::move(settings),
      [this](const absl::Status& status, LoadedLog result) { loaded(status, std::move(result)); });
  loader_->start();
}

void Persistence::loaded(const absl::Status& status, LoadedLog result) {
  const absl::Status outcome = status.ok() ? start_log(std::move(result)) : status;
  if (!outcome.ok()) {
    task_.host.log(LogLevel::kError, base::concat("cannot load the data directory ",
                                                  directory_.path, ": ", outcome.message()));
    return task_.host.stopped(1);
  }
  warn_of_keys_beyond_databases(task_);
}

absl::Status Persistence::start_log(LoadedLog result) {
  const bool is_newborn = is_empty(result) && !directory_.identity.has_log;
  auto wal = start_wal(task_, directory_, sector_bytes_, result);
  if (!wal.ok()) return wal.status();
  const storage::Identity found = directory_.identity;
  if ((*wal)->begun()) {
    if (absl::Status status = storage::note_log(task_.host.file_system(), directory_); !status.ok())
      return status;
  } else {
    task_.host.log(
        LogLevel::kError,
        directory_.identity.version < storage::kOldestRunningVersion
            ? "the disk is full: this old format cannot be raised until there is room"
            : "the disk is full: writes are refused until there is room, reads are answered");
  }
  storage::Identity identity = directory_.identity;
  // note_log() has cleared this. A region has to know: it may lack records that it has sent.
  identity.copied = found.copied && holds_region(task_.keyspace());
  LogStart start;
  start.last = result.log.last;
  start.last_hlc = result.log.last_hlc;
  start.applied = result.applied;
  start.applied_hlc = result.applied_hlc;
  start.time_ms = result.time_ms;
  start.from_backup = found.restored;
  start.recent = std::move(result.recent);
  events_.refresh_clock();
  task_.log.disk().start(*std::move(wal), directory_.path, std::move(identity),
                         result.log.hard_state);
  task_.log.start(task_.keyspace(), std::move(start));
  retention_.start(std::move(result.snapshots), std::move(result.spare), result.kept_moments,
                   static_cast<int64_t>(result.time_ms));
  dump_->find_file();
  update_fsync();
  schedule_.draw_limit();
  last_check_us_ = task_.clock.monotonic_us();
  task_.host.log(LogLevel::kInfo, base::concat("loaded: ", loader_->progress().loaded_keys,
                                               " keys, lsn ", result.log.last.lsn.value(),
                                               ", term ", result.log.hard_state.term.value()));
  cluster().start(std::move(result), is_newborn);
  return absl::OkStatus();
}

void Persistence::snapshot_installed(PublishedSnapshot snapshot) {
  retention_.add(std::move(snapshot));
  retention_.retire();
  if (!task_.options.role().takes_snapshots) fetch_.arrived();
}

bool Persistence::restart_snapshot_later() {
  if (backup_.writing()) return backup_.taker().cancel();
  if (!taker_.in_progress()) return true;
  if (!taker_.cancel()) return false;
  // A snapshot that a client has cancelled does not begin again.
  snapshot_requested_ |= !std::exchange(cancelled_, true);
  return true;
}

void Persistence::release_keyspace(std::unique_ptr<storage::Keyspace> keyspace) {
  if (std::exchange(snapshot_requested_, false)) cancelled_ = false;
  if (backup_.writing()) return backup_.abandon(std::move(keyspace));
  taker_.abandon(std::move(keyspace));
}

bool Persistence::step(SpareTime& time) {
  if (!task_.cluster.status.started) return false;
  retention_.tick();
  schedule_.tick();
  const bool another_plan = room_.tick();
  dump_->step();
  if (writes_snapshot()) {
    SnapshotTaker& taker = busy_taker();
    budget_.watch(taker, [this] { return restart_snapshot_later(); });
    taker.set_urgent(room_.writes_wait() || writes_wait_for_memory() ||
                     retention_.bytes_to_free() > room_.plan().snapshot_at / 2);
  } else {
    budget_.end_watch(/*begins_again=*/snapshot_requested_ || backup_.waiting());
  }
  if (taker_.in_progress()) return taker_.step(time);
  if (backup_.writing() || backup_.waiting()) return step_backup(time);
  if (snapshot_requested_) return start_snapshot().ok() && !snapshot_requested_;
  if (!another_plan && !room_.needs_snapshot() && !awaits_turn_ &&
      task_.clock.monotonic_us() - last_check_us_ < kCheckIntervalUs)
    return false;
  last_check_us_ = task_.clock.monotonic_us();
  if (events_.stopping()) return false;
  if (task_.options.role().takes_snapshots) return begin_what_is_due();
  fetch_.fetch_what_is_due(changes_since_snapshot());
  return false;
}

bool Persistence::begin_what_is_due() {
  const bool dump_due = dump_->due() && may_try_snapshot() && !schedule_.backlog_needs_the_room() &&
                        !task_.log.disk().waits_for_room();
  const Due due = std::max(snapshot_due(), dump_due ? Due::kInTurn : Due::kNo);
  awaits_turn_ =
      due == Due::kInTurn && !cluster().has_snapshot_turn(task_.keyspace().snapshot_limit_bytes());
  if (due == Due::kNo || awaits_turn_) return false;
  if (!dump_due) return start_snapshot().ok();
  dump_->begin();
  return true;
}

bool Persistence::writes_large_file() const { return writes_snapshot() || dump_->in_progress(); }

bool Persistence::may_try_snapshot() const {
  return !schedule_.rests_after_failure() && !snapshot_requested_ && !taker_.in_progress();
}

Persistence::Due Persistence::snapshot_due() const {
  if (changes_since_snapshot() == 0 || !may_try_snapshot() || room_.plan_is_outdated())
    return Due::kNo;
  // The archiver ends such an upload, which frees its room.
  if (room_.upload_takes_room() && room_.writes_wait()) return Due::kNo;
  if (room_.needs_snapshot()) return Due::kNow;
  return schedule_.due(changes_since_snapshot(), room_.snapshot_may_free_room());
}

absl::Status Persistence::may_copy_keyspace() const {
  if (!task_.options.role().takes_snapshots)
    return absl::FailedPreconditionError("this node is a witness");
  if (!task_.cluster.status.started) return absl::UnavailableError("the data is being loaded");
  return absl::OkStatus();
}

absl::Status Persistence::start_snapshot() {
  if (absl::Status status = may_copy_keyspace(); !status.ok()) return status;
  if (taker_.in_progress()) return absl::UnavailableError("Background save already in progress");
  cancelled_ = false;
  std::optional<storage::SnapshotInfo> info;
  // It waits while a backup takes a snapshot, and while its file is being reserved. On a small
  // disk, the next look may also retire an old snapshot whose room this one needs.
  awaits_disk_ = retention_.reserving() ||
                 (room_.plan_is_outdated() && !room_.has_room(room_.snapshot_bytes()));
  if (!backup_.writing() && !awaits_disk_) info = cut(/*another_node=*/false);
  // Until the snapshot begins, `started_us_` is the start of its wait for the membership.
  if (!snapshot_requested_ || !waits_for_membership(cluster()))
    started_us_ = task_.clock.monotonic_us();
  const absl::Status status = check_membership_wait(task_, started_us_);
  snapshot_requested_ = !info.has_value() && status.ok();
  if (snapshot_requested_) return absl::OkStatus();
  room_.end_need_for_snapshot();
  if (!info.has_value()) {
    SnapshotTaker::Outcome outcome;
    outcome.status = status;
    outcome.info.position = task_.log.applied();
    snapshot_taken(outcome);
    return status;
  }
  if (room_.plan().spare_to_give > 0) retention_.release_spares(room_.plan().spare_to_give);
  schedule_.snapshot_begins();
  room_.snapshot_begins(info->position.lsn);
  taker_.start(task_.keyspace(), *std::move(info), directory_.path, retention_.take_spare());
  return absl::OkStatus();
}

absl::Status Persistence::start_save() {
  if (save_in_progress()) return absl::UnavailableError("Background save already in progress");
  if (!task_.options.write_dump || !may_copy_keyspace().ok()) return start_snapshot();
  dump_->begin();
  return absl::OkStatus();
}

// A dump waits for a snapshot that is under way. If BGSAVE were refused, no new file would come.
bool Persistence::save_in_progress() const {
  return dump_->in_progress() || (!task_.options.write_dump && snapshot_in_progress());
}

std::optional<storage::SnapshotInfo> Persistence::cut(bool another_node) const {
  CHECK(task_.options.role().takes_snapshots)
      << "its snapshot would be empty, and erase a follower's keys";
  // Inside a transaction the cut has to wait for the end of its record.
  if (task_.log.record_open()) return std::nullopt;
  if (cluster().keyspace_dropped()) return std::nullopt;
  std::optional<SnapshotLabel> label = cluster().snapshot_label(another_node);
  if (!label.has_value()) return std::nullopt;
  storage::SnapshotInfo info;
  info.incarnation = directory_.identity.incarnation;
  info.node = directory_.identity.node;
  info.position = task_.log.applied();
  info.hlc = task_.log.applied_hlc();
  info.membership = std::move(label->membership);
  info.wall_ms = label->wall_ms;
  info.term_ends = std::move(label->term_ends);
  return info;
}

absl::Status Persistence::start_backup(const std::string& directory, Backup::Done done) {
  if (absl::Status status = may_copy_keyspace(); !status.ok()) return status;
  if (backup_.in_progress()) return absl::UnavailableError("a backup is in progress already");
  if (cluster().keyspace_differs()) return differing_keyspace();
  Backup::Room room{directory_.path, room_.snapshot_bytes(), room_.room_for_others()};
  backup_.start(directory, std::move(room), directory_.identity, cluster().backup_supplement(),
                std::move(done));
  return absl::OkStatus();
}

void Persistence::note_version(uint32_t version, std::function<void(const absl::Status&)> done) {
  auto status = std::make_shared<absl::Status>();
  task_.host.run(
      Lane::kBackground,
      [this, identity = directory_.identity, status, version] {
        *status =
            storage::note_version(task_.host.file_system(), directory_.path, identity, version);
      },
      [this, status, version, done = std::move(done)] {
        if (status->ok()) directory_.identity.version = version;
        if (status->ok() && version >= storage::kOldestRunningVersion &&
            task_.cluster.status.started)
          task_.log.wal().allow_early_starts();
        done(*status);
      });
}

absl::StatusOr<bool> Persistence::has_writes_until(int64_t time_us) {
  if (cluster().keyspace_differs()) return differing_keyspace();
  if (cluster().has_writes_until(time_us)) return true;
  if (task_.clock.monotonic_us() - time_us < 1000 * task_.options.write_timeout_ms) return false;
  return absl::UnavailableError(
      "this node may lack acknowledged writes, as it has no leader or is still catching up: "
      "try again, or back up another node");
}

bool Persistence::step_backup(SpareTime& time) {
  if (backup_.writing()) return backup_.step(time);
  const absl::StatusOr<bool> current = has_writes_until(backup_.waits_since_us());
  if (!current.ok()) backup_.fail(current.status());
  if (!current.value_or(false)) return false;
  std::optional<storage::SnapshotInfo> info = cut(/*another_node=*/true);
  if (!info.has_value()) {
    const absl::Status status = check_membership_wait(task_, backup_.waits_since_us());
    if (!status.ok()) backup_.fail(status);
    return false;
  }
  backup_.write(task_.keyspace(), *std::move(info), cluster().version());
  return true;
}

bool Persistence::snapshot_in_progress() const {
  return snapshot_requested_ || taker_.in_progress();
}

bool Persistence::cancel_save() {
  const bool had_dump = dump_->cancel();
  const bool had_snapshot = std::exchange(snapshot_requested_, false) || taker_.cancel();
  if (!had_snapshot && !had_dump) return false;
  cancelled_ = true;
  if (had_snapshot) task_.host.log(LogLevel::kInfo, "the snapshot was cancelled by a client");
  if (had_dump) task_.host.log(LogLevel::kInfo, "the dump was cancelled by a client");
  return true;
}

void Persistence::snapshot_taken(const SnapshotTaker::Outcome& outcome) {
  if (cancelled_ && absl::IsAborted(outcome.status)) {
    room_.look_again();
    return retention_.give_back(outcome.spare);
  }
  last_seconds_ = (task_.host.monotonic_us() - started_us_) / 1'000'000;
  schedule_.snapshot_ended(outcome.status);
  room_.look_again();
  if (!outcome.status.ok()) {
    retention_.give_back(outcome.spare);
    task_.host.log(LogLevel::kError,
                   base::concat("snapshot at lsn ", outcome.info.position.lsn.value(),
                                " failed: ", outcome.status.message()));
    return;
  }
  if (outcome.info.position.lsn < retention_.newest_lsn()) {
    // Meanwhile a newer one has come from the leader.
    retention_.drop(outcome.path);
    return retention_.retire();
  }
  ++taken_;
  schedule_.draw_limit();
  retention_.add({outcome.path, outcome.info.position.lsn, outcome.info.wall_ms, outcome.bytes});
  if (outcome.info.position.lsn > task_.log.last().lsn) cluster().log_replaced(outcome.info);
  task_.host.log(LogLevel::kInfo,
                 base::concat("snapshot at lsn ", outcome.info.position.lsn.value(), ": ",
                              outcome.info.client_keys(), " keys, ", outcome.bytes, " bytes, ",
                              last_seconds_, " s"));
  retention_.retire();
}

void Persistence::options_changed() {
  if (!task_.cluster.status.started) return;
  update_fsync();
  task_.log.wal().set_retention(task_.options.keep_bytes);
}

void Persistence::update_fsync() {
  storage::Wal& wal = task_.log.wal();
  if (task_.regions().active && !syncs_for_region_) wal.request_sync();
  syncs_for_region_ = task_.regions().active;
  wal.set_fsync(fsync_policy());
}

uint64_t Persistence::changes_since_snapshot() const {
  const uint64_t applied = task_.log.applied().lsn.value();
  return applied - std::min(applied, retention_.newest_lsn().value());
}

PersistenceFigures Persistence::figures() const {
  PersistenceFigures figures;
  figures.backup = backup_.figures();
  figures.wal_sector_bytes = sector_bytes_;
  figures.fsync_policy = kFsyncNames[static_cast<size_t>(fsync_policy())];
  if (loader_ != nullptr) figures.loading = loader_->progress();
  figures.snapshot_in_progress = taker_.in_progress();
  figures.snapshot_last_ok = schedule_.last_ok() && !fetch_.damaged();
  figures.snapshot_last_save_s = retention_.last_save_unix_ms() / 1000;
  figures.save = {snapshot_in_progress(), schedule_.last_ok(), figures.snapshot_last_save_s};
  dump_->show_in(figures.save);
  figures.snapshot_last_seconds = last_seconds_;
  if (taker_.in_progress()) {
    figures.snapshot_current_seconds = (task_.clock.monotonic_us() - started_us_) / 1'000'000;
    figures.snapshot_keys_done = taker_.keys_done();
    figures.snapshot_keys_total = taker_.keys_total();
  }
  figures.snapshots_taken = taken_;
  figures.snapshot_last_bytes = retention_.newest_bytes();
  if (!task_.cluster.status.started) return figures;
  figures.changes_since_snapshot = changes_since_snapshot();
  const storage::WalStats wal = task_.log.wal().stats();
  figures.wal_last_write_ok = !task_.log.disk().full();
  figures.wal_last_error = figures.wal_last_write_ok ? "" : "No space left on device";
  figures.disk_free_bytes = room_.free_bytes();
  figures.wal_room_bytes = room_.log_left();
  figures.wal_waits = room_.writes_wait();
  figures.wal_current_bytes = wal.current_bytes;
  figures.wal_base_bytes = wal.base_bytes;
  figures.wal_pending_bytes = wal.pending_bytes;
  figures.wal_segments = wal.segments;
  figures.wal_fsyncs = wal.syncs;
  figures.wal_batches = wal.batches;
  figures.wal_last_fsync_us = wal.last_sync_us;
  return figures;
}

}  // namespace kvorum::server
