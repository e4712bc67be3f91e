#include "server/engine/persistence/dump.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "server/engine/interfaces/cluster_interface.h"
#include "server/engine/keys/number_spelling.h"
#include "server/engine/log/disk_writer.h"
#include "server/engine/persistence/cluster_storage.h"
#include "server/engine/persistence/save_rules.h"
#include "storage/disk/cluster_version.h"
#include "storage/keyspace/indexes_key.h"
#include "storage/keyspace/source_key.h"
#include "storage/log/directory_files.h"

namespace kvorum::server {

void Dump::find_file() {
  remove_unfinished_dump(place());
  const DumpOwner owner = find_dump_owner(place());
  if (owner == DumpOwner::kThisServer) saved_digest_ = read_dump_digest(place());
  if (owner == DumpOwner::kOther) imported_digest_ = read_imported_digest(place());
  if (owner != DumpOwner::kNoFile || was_dump_set_aside(place())) take_into_use();
}

void Dump::take_into_use() {
  saved_unix_s_ = persistence_.figures().save.last_unix_s;
  in_use_ = true;
  begun_us_ = task_.clock.monotonic_us();
}

void Dump::begin() {
  CHECK(!in_progress());
  take_into_use();
  begun_us_ = task_.host.monotonic_us();  // the turn may have begun before the command arrived
  stage_ = Stage::kAwaitsWrites;
  step();
}

void Dump::step() {
  if (stage_ == Stage::kAwaitsWrites) {
    const absl::StatusOr<bool> current = persistence_.has_writes_until(begun_us_);
    if (current.ok() && !*current) return;
    outcome_ = current.status();  // the snapshot is of use even without a dump
    stage_ = Stage::kAwaitsTurn;
  }
  if (stage_ == Stage::kAwaitsTurn && !persistence_.snapshot_in_progress()) {
    cut_ = task_.log.applied().lsn;
    cut_digest_ = task_.keyspace().digest();
    outcome_.Update(persistence_.start_snapshot());
    stage_ = Stage::kAwaitsSnapshot;
  }
  if (stage_ == Stage::kAwaitsSnapshot) {
    if (storage::loads_source(task_.keyspace())) {
      outcome_.Update(
          absl::UnavailableError("the copy from the migration's source is not complete yet"));
    }
    if (!persistence_.snapshot_in_progress()) write_file();
  }
  if (stage_ != Stage::kWriting) return;
  *pace_ = task_.log.disk().next_background_piece_bytes();
  if (writer_->made()) finish(writer_->status());
}

void Dump::write_file() {
  if (!outcome_.ok()) return finish(outcome_);
  if (persistence_.last_snapshot_written())
    snapshot_ = persistence_.retention().lend_snapshot(cut_);
  if (snapshot_ == nullptr) return finish(absl::UnavailableError("its snapshot has failed"));
  if (snapshot_->lsn == task_.log.applied().lsn) {
    cut_digest_ = task_.keyspace().digest();
  } else if (snapshot_->lsn != cut_) {  // it has begun later than it was asked for
    cut_digest_.reset();
  }
  std::optional<storage::Digest> noted;
  if (task_.cluster->storage().version() >= storage::kDumpDigestVersion) noted = cut_digest_;
  stage_ = Stage::kWriting;
  pace_ = std::make_shared<std::atomic<uint64_t>>(task_.log.disk().next_background_piece_bytes());
  writer_.emplace(task_.host, [place = place(), path = snapshot_->path,
                               room = persistence_.room().room_for_others(),
                               numbers = std::string(script_numbers(task_)), noted, pace = pace_] {
    return open_dump_writer(place, path, numbers, noted, room, pace);
  });
}

bool Dump::cancel() {
  if (!in_progress()) return false;
  finish(absl::CancelledError("it was cancelled"));
  return true;
}

void Dump::finish(absl::Status status) {
  outcome_ = std::move(status);
  stage_ = Stage::kIdle;
  snapshot_ = nullptr;
  writer_.reset();
  if (outcome_.ok()) {
    last_ok_ = true;
    saved_cut_ = cut_;
    saved_digest_ = cut_digest_;
    imported_digest_.reset();
    saved_unix_s_ = task_.host.wall_us() / 1'000'000;
    task_.host.log(LogLevel::kInfo,
                   base::concat("the dump ", task_.options.dbfilename, " is written"));
    if (storage::find_index_definitions(task_.keyspace()) != nullptr)
      task_.host.log(LogLevel::kInfo, "the dump has no search indexes: a backup has them");
    return;
  }
  ++cleanups_;
  task_.host.run(
      Lane::kBackground, [place = place()] { remove_unfinished_dump(place); },
      [this] { --cleanups_; });
  if (absl::IsCancelled(outcome_)) return;
  last_ok_ = false;
  task_.host.log(LogLevel::kError, base::concat("the dump ", task_.options.dbfilename,
                                                " could not be written: ", outcome_.message()));
}

bool Dump::due() const {
  if (!in_use_ || !task_.options.write_dump || in_progress()) return false;
  const uint64_t changes =
      std::max(task_.log.applied().lsn, saved_cut_).value() - saved_cut_.value();
  return changes > 0 &&
         save_rule_applies(task_.options, (task_.clock.monotonic_us() - begun_us_) / 1000,
                           changes) &&
         !matches_import();
}

void Dump::show_in(SaveFigures& figures) const {
  figures.in_progress |= in_progress();
  if (!in_use_ || !task_.options.write_dump) return;
  figures.last_ok &= last_ok_;
  figures.last_unix_s = saved_unix_s_;
}

bool Dump::matches_keyspace() const {
  return saved_digest_.has_value() && *saved_digest_ == task_.keyspace().digest();
}

bool Dump::matches_import() const {
  return imported_digest_.has_value() &&
         *imported_digest_ == digest_of_dumped_data(task_.keyspace());
}

bool Dump::prepare_stop(int64_t stop_us, bool may_wait) {
  constexpr int64_t kLeaderAnswerUs = 500'000;
  cancel();
  has_writes_until_stop_ = false;
  if (cleanups_ > 0) return false;  // the writer may still rename its file into place
  if (!matches_keyspace() && !matches_import()) return true;
  // A follower that lags, or is cut off, has an old keyspace.
  const absl::StatusOr<bool> current = persistence_.has_writes_until(stop_us);
  has_writes_until_stop_ = current.value_or(false);
  return has_writes_until_stop_ || !current.ok() || !may_wait ||
         task_.clock.monotonic_us() - stop_us >= kLeaderAnswerUs;
}

void Dump::set_aside_unless_current() {
  if (!storage::is_free_name(task_.options.dbfilename)) return;  // no dump can have that name
  const DumpOwner owner = find_dump_owner(place());
  if (owner == DumpOwner::kNoFile) return;
  if (owner == DumpOwner::kThisServer && has_writes_until_stop_ && matches_keyspace()) return;
  // Somebody who has only tried kvorum can start Redis again. The file may have been replaced.
  if (has_writes_until_stop_ && matches_import() && read_imported_digest(place()).has_value())
    return;
  // Somebody wants to restore that dump. The next start says how: check_no_dump_was_added().
  if (task_.log.started() && task_.options.role().holds_data &&
      task_.keyspace().keys_of_clients() == 0 && was_dump_added_since(place(), task_.log.time_ms()))
    return;
  const absl::StatusOr<std::string> name = set_dump_aside(place());
  task_.host.log(
      name.ok() ? LogLevel::kWarning : LogLevel::kError,
      base::concat("the dump ", task_.options.dbfilename, " may lack writes, ",
                   name.ok() ? base::concat("and is renamed to ", *name)
                             : base::concat("and cannot be renamed: ", name.status().message())));
}

}  // namespace kvorum::server
