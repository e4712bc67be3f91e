// BACKUP: writes a directory that a server can be started on, while clients go on writing. It has
// one snapshot, taken at a committed record, and an identity marked as `restored`
// (storage/log/identity.h). One backup at a time. Belongs to the loop; blocking work runs on the
// background thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "server/engine/host/host.h"
#include "server/engine/host/spare_time.h"
#include "server/engine/log/record_log.h"
#include "server/engine/persistence/cluster_storage.h"
#include "server/engine/persistence/snapshot_taker.h"
#include "storage/keyspace/keyspace.h"
#include "storage/log/identity.h"

namespace kvorum::server {

struct BackupFigures {
  bool in_progress = false;
  bool last_ok = true;
  uint64_t taken = 0;
  uint64_t last_bytes = 0;
  int64_t last_seconds = -1;  // how long the last one took; -1: there was none
  int64_t last_unix_s = 0;    // when the last good one ended; 0: there was none
};

class Backup {
 public:
  // Called on the loop. OK: everything is durable. Otherwise what went wrong: only an empty
  // directory is left.
  using Done = std::function<void(const absl::Status&)>;

  struct Room {
    std::string log_directory;
    uint64_t needed = 0;         // by the backup, at most
    uint64_t log_can_spare = 0;  // if the backup is on the log's disk
  };

  Backup(Host& host, RecordLog& log);

  // kResourceExhausted if `directory` lacks that room. Blocks on the disk.
  [[nodiscard]] static absl::Status check_room(storage::FileSystem& files,
                                               const std::string& directory, const Room& room);

  // Begins if there is room on the disk.
  // REQUIRES: !in_progress().
  void start(std::string directory, Room room, const storage::Identity& identity,
             ClusterStorage::Supplement supplement, Done done);
  bool in_progress() const { return stage_ != Stage::kIdle; }
  // The directory has been made: write() may be called.
  bool waiting() const { return stage_ == Stage::kWaiting; }
  // Takes the snapshot of the keyspace as it is now. `version` is the cluster's. If a record in the
  // snapshot is undone, the backup is waiting() again. REQUIRES: waiting(); nobody else takes a
  // snapshot until writing() is false.
  void write(storage::Keyspace& keyspace, storage::SnapshotInfo info, uint32_t version);
  // Since when it is waiting(), on the monotonic clock.
  int64_t waits_since_us() const { return waits_since_us_; }
  bool writing() const { return taker_.in_progress(); }
  // See SnapshotTaker.
  bool step(SpareTime& time) { return taker_.step(time); }
  SnapshotTaker& taker() { return taker_; }
  void abandon(std::unique_ptr<storage::Keyspace> keyspace) { taker_.abandon(std::move(keyspace)); }
  // Ends with this error, because this keyspace is wrong or old. REQUIRES: waiting().
  void fail(absl::Status status) { finish(std::move(status)); }

  BackupFigures figures() const;

 private:
  enum class Stage : uint8_t { kIdle, kPreparing, kWaiting, kWriting, kFinishing };

  void run_blocking(std::function<absl::Status()> work,
                    std::function<void(const absl::Status&)> next);
  void snapshot_taken(const SnapshotTaker::Outcome& outcome);
  void begin_waiting();
  void clean_up(const absl::Status& failure);
  void finish(absl::Status status);

  Host& host_;
  SnapshotTaker taker_;
  Stage stage_ = Stage::kIdle;
  std::string directory_;
  storage::Identity identity_;
  bool has_users_ = false;
  ClusterStorage::Supplement supplement_;
  Done done_;
  int64_t started_us_ = 0, waits_since_us_ = 0;  // monotonic
  uint64_t bytes_ = 0;
  BackupFigures figures_;
};

}  // namespace kvorum::server
