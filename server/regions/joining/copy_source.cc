#include "server/regions/joining/copy_source.h"

#include <deque>
#include <utility>
#include <vector>

#include "server/engine/node.h"
#include "server/engine/persistence/persistence.h"
#include "server/regions/joining/snapshot_copy.h"

namespace kvorum::server {

namespace {

// The next job begins while fewer parts than this wait.
constexpr size_t kCopyPartsAhead = 8;

class SnapshotCopySource final : public CopySource {
 public:
  SnapshotCopySource(Node& node, storage::Lsn at_least) : node_(node), at_least_(at_least) {
    find_snapshot();
  }
  SnapshotCopySource(const SnapshotCopySource&) = delete;
  SnapshotCopySource& operator=(const SnapshotCopySource&) = delete;
  ~SnapshotCopySource() override { release_file(); }

  std::optional<std::string> next_part() override;
  const std::optional<CopiedState>& finished() const override { return finished_; }
  const absl::Status& status() const override { return status_; }

 private:
  // The background thread's while a job is out, except for `source`.
  struct Reading {
    SnapshotCopySource* source = nullptr;  // null: it needs no more
    std::unique_ptr<SnapshotCopy> copy;
    std::vector<std::string> parts;
    absl::Status status;
  };

  static void read_some(storage::FileSystem& files, const std::string& path, Reading& reading);
  void find_snapshot();
  void read_on();
  void job_done();
  void release_file();

  Node& node_;
  const storage::Lsn at_least_;
  bool asked_ = false;  // for a snapshot
  std::shared_ptr<const PublishedSnapshot> snapshot_;
  std::shared_ptr<Reading> reading_;
  bool busy_ = false;  // a job is out
  std::deque<std::string> parts_;
  std::optional<CopiedState> read_;  // set: all parts are made
  std::optional<CopiedState> finished_;
  absl::Status status_;
};

std::optional<std::string> SnapshotCopySource::next_part() {
  if (!status_.ok() || finished_.has_value()) return std::nullopt;
  if (snapshot_ == nullptr && !read_.has_value()) find_snapshot();
  std::optional<std::string> part;
  if (!parts_.empty()) {
    part = std::move(parts_.front());
    parts_.pop_front();
  }
  if (parts_.empty()) finished_ = read_;
  read_on();
  return part;
}

void SnapshotCopySource::find_snapshot() {
  Persistence& persistence = node_.persistence();
  snapshot_ = persistence.lend_snapshot(at_least_);
  if (snapshot_ != nullptr) {
    reading_ = std::make_shared<Reading>();
    reading_->source = this;
    return read_on();
  }
  if (persistence.snapshot_in_progress() || node_.log().applied().lsn < at_least_) return;
  if (std::exchange(asked_, true)) {
    status_ = absl::UnavailableError("the snapshot for the copy could not be written");
  } else {
    status_ = persistence.start_snapshot();
  }
}

// Runs on the background thread.
void SnapshotCopySource::read_some(storage::FileSystem& files, const std::string& path,
                                   Reading& reading) {
  if (reading.copy == nullptr) {
    absl::StatusOr<std::unique_ptr<SnapshotCopy>> copy = SnapshotCopy::open(files, path);
    reading.status = copy.status();
    if (!copy.ok()) return;
    reading.copy = *std::move(copy);
  }
  reading.status = reading.copy->step(reading.parts);
}

void SnapshotCopySource::read_on() {
  if (reading_ == nullptr || busy_ || parts_.size() >= kCopyPartsAhead) return;
  busy_ = true;
  node_.host().run(
      Lane::kBackground,
      [&files = node_.host().file_system(), path = snapshot_->path, reading = reading_] {
        read_some(files, path, *reading);
      },
      [reading = reading_] {
        if (reading->source != nullptr) reading->source->job_done();
      });
}

void SnapshotCopySource::job_done() {
  busy_ = false;
  status_ = reading_->status;
  if (!status_.ok()) return release_file();
  for (std::string& part : std::exchange(reading_->parts, {})) parts_.push_back(std::move(part));
  if (!reading_->copy->done()) return read_on();
  read_ = reading_->copy->state();
  release_file();
}

// Closing a file that has lost its name frees its blocks, which takes too long for the loop.
void SnapshotCopySource::release_file() {
  if (reading_ == nullptr) return;
  reading_->source = nullptr;
  snapshot_ = nullptr;
  node_.host().run(
      Lane::kBackground, [reading = std::exchange(reading_, nullptr)] { reading->copy = nullptr; },
      [] {});
}

}  // namespace

std::unique_ptr<CopySource> CopySource::make(Node& node, storage::Lsn at_least) {
  return std::make_unique<SnapshotCopySource>(node, at_least);
}

}  // namespace kvorum::server
