// Takes one snapshot at a time, of the keyspace as it is at start(). The loop serialises it in
// slices, and the background thread writes the file. The file gets its name only when the log is
// synced up to the cut, and only if nothing in the snapshot was undone.
// Belongs to the loop, except where it says "background thread".
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "server/engine/host/host.h"
#include "server/engine/host/spare_time.h"
#include "server/engine/log/record_log.h"
#include "storage/keyspace/keyspace.h"
#include "storage/snapshot/snapshot_format.h"
#include "storage/snapshot/spare_snapshot.h"

namespace kvorum::storage {
class SnapshotFile;
class SnapshotWriter;
struct UnwrittenBlock;
}  // namespace kvorum::storage

namespace kvorum::server {

class SnapshotTaker {
 public:
  struct Outcome {
    absl::Status status;
    storage::SnapshotInfo info;
    std::string path;
    uint64_t bytes = 0;
    storage::SpareSnapshot spare;  // if it failed: what start() was given
  };
  // Called on the loop when a snapshot is finished, or has failed.
  using Done = std::function<void(const Outcome&)>;

  SnapshotTaker(Host& host, RecordLog& log, Done done);
  ~SnapshotTaker();

  // Begins a snapshot. `spare`: a file in `directory` to overwrite. REQUIRES: !in_progress(), and
  // log.started().
  void start(storage::Keyspace& keyspace, storage::SnapshotInfo info, const std::string& directory,
             storage::SpareSnapshot spare = {});
  bool in_progress() const { return writer_ != nullptr; }
  // True if all of it is written, and the log has to be synced up to the cut before the file gets
  // its name.
  bool waits_for_log() const { return in_progress() && stage_ == Stage::kWaitingForLog; }
  // This keyspace was replaced: fails a snapshot in progress, and frees the keyspace when nothing
  // uses it any more.
  void abandon(std::unique_ptr<storage::Keyspace> keyspace);
  // Fails the snapshot in progress with kAborted. False: there is none, or it is getting its name.
  bool cancel();
  // Serialises the next slice, if there is time for it. False if more time would be of no use: the
  // background thread has to catch up, or to finish.
  bool step(SpareTime& time);
  // Writes wait for its end, or soon would. So it does not yield to the log's syncs.
  void set_urgent(bool urgent) { urgent_ = urgent; }

  // What has been serialised, and waits for the disk.
  size_t unwritten_bytes() const;
  // More waits for the disk than step() would queue: what writes have replaced, or a long value
  // that they may change.
  bool has_backlog() const;
  // See SnapshotWriter.
  size_t flushed_bytes() const;

  // Bytes of the spare that is being overwritten.
  uint64_t spare_bytes() const { return spare_.bytes; }
  uint64_t keys_done() const;
  uint64_t keys_total() const;

 private:
  enum class Stage : uint8_t { kWriting, kSyncing, kWaitingForLog, kPublishing };

  // Runs `work` on the background thread, and if that succeeds `next` on the loop.
  void run_blocking(std::function<absl::Status()> work, std::function<void()> next);
  bool may_serialise() const;
  void write_blocks();
  void sync_file();
  void publish_when_logged();
  void finish_abandoned();
  void finish(absl::Status status);
  void free_in_background(std::shared_ptr<storage::Keyspace> keyspace);

  Host& host_;
  RecordLog& log_;
  const Done done_;
  std::unique_ptr<storage::Keyspace> replaced_;  // the keyspace of writer_, once it was replaced
  std::unique_ptr<storage::SnapshotWriter> writer_;  // null: none in progress
  storage::SpareSnapshot spare_;
  std::unique_ptr<storage::SnapshotFile> file_;  // the background thread's while busy_
  std::vector<storage::UnwrittenBlock> blocks_;  // the background thread's while busy_
  size_t bytes_of_blocks_ = 0;
  Stage stage_ = Stage::kWriting;
  bool busy_ = false;  // a job is on the background thread
  bool urgent_ = false;
  bool cancelled_ = false;
};

}  // namespace kvorum::server
