#include "server/engine/persistence/snapshot_taker.h"

#include <utility>

#include "base/check.h"
#include "server/engine/log/disk_writer.h"
#include "storage/log/wal.h"
#include "storage/snapshot/snapshot_file.h"
#include "storage/snapshot/snapshot_writer.h"

namespace kvorum::server {

namespace {

// Entries serialised between two looks at the clock.
constexpr size_t kEntriesAtATime = 64;
// The loop stops serialising while so many bytes wait for the background thread.
constexpr size_t kMaxPendingBytes = 4 << 20;
// Serialised bytes worth a job of their own.
constexpr size_t kJobBytes = 512 << 10;

}  // namespace

SnapshotTaker::SnapshotTaker(Host& host, RecordLog& log, Done done)
    : host_(host), log_(log), done_(std::move(done)) {}

SnapshotTaker::~SnapshotTaker() = default;

uint64_t SnapshotTaker::keys_done() const { return writer_ == nullptr ? 0 : writer_->keys_done(); }

uint64_t SnapshotTaker::keys_total() const {
  return writer_ == nullptr ? 0 : writer_->info().total_keys();
}

void SnapshotTaker::start(storage::Keyspace& keyspace, storage::SnapshotInfo info,
                          const std::string& directory, storage::SpareSnapshot spare) {
  CHECK(!in_progress() && !busy_);
  const storage::Lsn cut = info.position.lsn;
  writer_ = std::make_unique<storage::SnapshotWriter>(keyspace, std::move(info));
  spare_ = std::move(spare);
  stage_ = Stage::kWriting;
  cancelled_ = false;
  run_blocking(
      [this, directory, cut]() -> absl::Status {
        auto file = storage::SnapshotFile::create(host_.file_system(), directory, cut, spare_);
        if (!file.ok()) return file.status();
        file_ = *std::move(file);
        return absl::OkStatus();
      },
      [] {});
}

bool SnapshotTaker::step(SpareTime& time) {
  if (!in_progress()) return false;
  if (!busy_ && writer_->abandoned()) {
    finish_abandoned();
    return false;
  }
  if (stage_ == Stage::kWaitingForLog && !busy_) publish_when_logged();
  if (stage_ != Stage::kWriting) return false;
  while (may_serialise() && time.left()) writer_->step(kEntriesAtATime);
  if (!busy_) write_blocks();
  return may_serialise();
}

bool SnapshotTaker::may_serialise() const {
  return !writer_->complete() && !writer_->abandoned() &&
         writer_->pending_bytes() < kMaxPendingBytes;
}

size_t SnapshotTaker::unwritten_bytes() const {
  if (!in_progress()) return 0;
  return (blocks_.empty() ? 0 : bytes_of_blocks_) + writer_->pending_bytes();
}

bool SnapshotTaker::has_backlog() const { return unwritten_bytes() > 3 * kMaxPendingBytes; }

size_t SnapshotTaker::flushed_bytes() const { return in_progress() ? writer_->flushed_bytes() : 0; }

void SnapshotTaker::abandon(std::unique_ptr<storage::Keyspace> keyspace) {
  if (in_progress()) writer_->undoing();
  if (in_progress() && replaced_ == nullptr) {
    replaced_ = std::move(keyspace);
  } else {
    free_in_background(std::move(keyspace));
  }
}

bool SnapshotTaker::cancel() {
  if (!in_progress() || stage_ == Stage::kPublishing) return false;
  cancelled_ = true;
  writer_->undoing();
  return true;
}

// To free millions of entries would block the loop.
void SnapshotTaker::free_in_background(std::shared_ptr<storage::Keyspace> keyspace) {
  if (keyspace == nullptr) return;
  host_.run(
      Lane::kBackground, [keyspace = std::move(keyspace)]() mutable { keyspace = nullptr; }, [] {});
}

void SnapshotTaker::run_blocking(std::function<absl::Status()> work, std::function<void()> next) {
  busy_ = true;
  auto status = std::make_shared<absl::Status>();
  host_.run(
      Lane::kBackground, [work = std::move(work), status] { *status = work(); },
      [this, next = std::move(next), status] {
        busy_ = false;
        if (!status->ok()) return finish(*status);
        // Once the file gets its name, the cut is committed: only newer records can be undone.
        if (writer_->abandoned() && stage_ != Stage::kPublishing) return finish_abandoned();
        next();
      });
}

void SnapshotTaker::write_blocks() {
  if (!writer_->complete() && writer_->pending_bytes() < kJobBytes) return;
  // Blocks are freed when their job ends, so a backlog goes in portions.
  const size_t pending = writer_->pending_bytes();
  blocks_ = writer_->take_blocks(kMaxPendingBytes);
  bytes_of_blocks_ = pending - writer_->pending_bytes();
  const bool last = writer_->complete() && writer_->pending_bytes() == 0;
  const uint64_t paced_bytes = log_.disk().next_background_piece_bytes();
  const uint64_t sync_bytes =
      urgent_ || has_backlog() ? BackgroundPace::kLongestPieceBytes : paced_bytes;
  run_blocking([this, sync_bytes] { return file_->write(blocks_, sync_bytes); },
               [this, last] {
                 blocks_.clear();
                 if (last) {
                   sync_file();
                 } else {
                   write_blocks();
                 }
               });
}

void SnapshotTaker::sync_file() {
  stage_ = Stage::kSyncing;
  run_blocking([this] { return file_->sync(); },
               [this] {
                 stage_ = Stage::kWaitingForLog;
                 publish_when_logged();
               });
}

void SnapshotTaker::publish_when_logged() {
  const storage::Lsn cut = writer_->info().position.lsn;
  // If a full disk has cost the log these records, the snapshot has them: the log goes on after it.
  const bool replaces_log = log_.disk().full() && log_.last().lsn < cut;
  const bool logged = replaces_log || log_.wal().synced().lsn >= cut;
  if (log_.commit().lsn < cut || !logged) {
    log_.wal().request_sync();
    log_.disk().start_write();
    return;  // looked at again with the next step
  }
  stage_ = Stage::kPublishing;
  run_blocking([this] { return file_->publish(); }, [this] { finish(absl::OkStatus()); });
}

void SnapshotTaker::finish_abandoned() {
  finish(absl::AbortedError(cancelled_ ? "it was cancelled to free the memory of its keys"
                                       : "writes in it were rolled back"));
}

void SnapshotTaker::finish(absl::Status status) {
  Outcome outcome;
  outcome.status = std::move(status);
  if (!outcome.status.ok()) outcome.spare = std::move(spare_);
  spare_ = {};
  outcome.info = writer_->info();
  if (file_ != nullptr) {
    outcome.path = file_->path();
    outcome.bytes = file_->bytes();
  }
  writer_ = nullptr;
  free_in_background(std::move(replaced_));
  blocks_.clear();
  // Destroying the object removes an unfinished file. That blocks, so the background thread does
  // it.
  std::shared_ptr<storage::SnapshotFile> file = std::move(file_);
  host_.run(
      Lane::kBackground, [file = std::move(file)]() mutable { file = nullptr; }, [] {});
  done_(outcome);
}

}  // namespace kvorum::server
