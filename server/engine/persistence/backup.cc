#include "server/engine/persistence/backup.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "storage/keyspace/users_key.h"
#include "storage/log/users_mark.h"

namespace kvorum::server {

absl::Status Backup::check_room(storage::FileSystem& files, const std::string& directory,
                                const Room& room) {
  const auto free = files.free_bytes(directory);
  if (!free.ok()) return absl::OkStatus();  // not known: try it
  const auto target = files.id_of(directory), log = files.id_of(room.log_directory);
  const bool beside_log = !target.ok() || !log.ok() || target->device == log->device;
  const uint64_t left = beside_log ? std::min(*free, room.log_can_spare) : *free;
  if (room.needed <= left) return absl::OkStatus();
  return absl::ResourceExhaustedError(
      base::concat(directory, ": no space left on device for up to ", room.needed, " bytes: ", left,
                   beside_log ? " are left besides what the log needs" : " are free"));
}

Backup::Backup(Host& host, RecordLog& log)
    : host_(host), taker_(host, log, [this](const SnapshotTaker::Outcome& outcome) {
        snapshot_taken(outcome);
      }) {}

void Backup::start(std::string directory, Room room, const storage::Identity& identity,
                   ClusterStorage::Supplement supplement, Done done) {
  CHECK(!in_progress());
  stage_ = Stage::kPreparing;
  directory_ = std::move(directory);
  identity_ = identity;
  supplement_ = std::move(supplement);
  done_ = std::move(done);
  started_us_ = host_.monotonic_us();
  run_blocking(
      [this, room = std::move(room)] {
        storage::FileSystem& files = host_.file_system();
        const absl::Status begun = storage::begin_restored_directory(files, directory_);
        return begun.ok() ? check_room(files, directory_, room) : begun;
      },
      [this](const absl::Status& status) {
        if (!status.ok()) return finish(status);
        begin_waiting();
      });
}

void Backup::begin_waiting() {
  stage_ = Stage::kWaiting;
  waits_since_us_ = host_.monotonic_us();
}

void Backup::write(storage::Keyspace& keyspace, storage::SnapshotInfo info, uint32_t version) {
  CHECK(waiting());
  identity_.version = version;
  has_users_ = storage::find_users(keyspace) != nullptr;
  stage_ = Stage::kWriting;
  taker_.start(keyspace, std::move(info), directory_);
}

void Backup::run_blocking(std::function<absl::Status()> work,
                          std::function<void(const absl::Status&)> next) {
  auto status = std::make_shared<absl::Status>();
  host_.run(
      Lane::kBackground, [work = std::move(work), status] { *status = work(); },
      [next = std::move(next), status] { next(*status); });
}

void Backup::snapshot_taken(const SnapshotTaker::Outcome& outcome) {
  if (absl::IsAborted(outcome.status)) {
    host_.log(LogLevel::kInfo, base::concat("backup ", directory_, ": ", outcome.status.message(),
                                            "; starting again"));
    return begin_waiting();
  }
  stage_ = Stage::kFinishing;
  if (!outcome.status.ok()) return clean_up(outcome.status);
  bytes_ = outcome.bytes;
  run_blocking(
      [this]() -> absl::Status {
        storage::FileSystem& files = host_.file_system();
        absl::Status status = supplement_(files, directory_);
        if (status.ok() && has_users_) status = storage::put_users_mark(files, directory_);
        return status.ok() ? storage::finish_restored_directory(files, directory_, identity_)
                           : status;
      },
      [this](const absl::Status& status) {
        if (status.ok()) return finish(status);
        clean_up(status);
      });
}

// A directory without an identity is never used. Remove what was written, so that another try finds
// room.
void Backup::clean_up(const absl::Status& failure) {
  run_blocking(
      [this]() -> absl::Status {
        return storage::remove_restored_directory(host_.file_system(), directory_);
      },
      [this, failure](const absl::Status& status) {
        if (!status.ok()) {
          host_.log(LogLevel::kWarning, base::concat("what is left of the backup ", directory_,
                                                     " could not be removed: ", status.message()));
        }
        finish(failure);
      });
}

void Backup::finish(absl::Status status) {
  stage_ = Stage::kIdle;
  figures_.last_ok = status.ok();
  figures_.last_seconds = (host_.monotonic_us() - started_us_) / 1'000'000;
  if (status.ok()) {
    ++figures_.taken;
    figures_.last_bytes = bytes_;
    figures_.last_unix_s = host_.wall_us() / 1'000'000;
    host_.log(LogLevel::kInfo, base::concat("backup ", directory_, ": ", bytes_, " bytes, ",
                                            figures_.last_seconds, " s"));
  } else {
    host_.log(LogLevel::kError, base::concat("backup ", directory_, " failed: ", status.message()));
  }
  const Done done = std::exchange(done_, nullptr);
  done(status);
}

BackupFigures Backup::figures() const {
  BackupFigures figures = figures_;
  figures.in_progress = in_progress();
  return figures;
}

}  // namespace kvorum::server
