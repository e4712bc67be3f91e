#include "server/cluster/shipping/snapshot_sender.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "storage/disk/file_system.h"

namespace kvorum::server {
namespace {

// While this node writes a snapshot, each read waits for a job that writes and syncs up to 4 MiB.
// Smaller reads would get only a small share of the background thread.
constexpr uint64_t kReadBytes = 4 << 20;
constexpr size_t kBlocksAhead = 2;
// Sent between two calls of must_give_way.
constexpr uint64_t kBurstBytes = 256 << 10;

}  // namespace

struct SnapshotSender::Reading {
  std::unique_ptr<storage::File> file;
  Block block;
  absl::Status status;
  bool abandoned = false;  // the loop's: the sender is gone

  // On the background thread.
  absl::Status read(storage::FileSystem& files, const std::string& path, uint64_t size) {
    if (file == nullptr) {
      auto opened = files.open(path, storage::OpenMode::kRead);
      if (!opened.ok()) return opened.status();
      file = *std::move(opened);
    }
    block.bytes.resize(size);
    const auto got = file->read_at(block.offset, block.bytes.data(), size);
    if (!got.ok()) return got.status();
    if (*got == size) return absl::OkStatus();
    return absl::DataLossError(base::concat(path, ": shorter than it was when it was written"));
  }
};

SnapshotSender::SnapshotSender(Host& host, Source source, storage::Term term, bool keyspace_only,
                               Events events)
    : host_(host),
      source_(std::move(source)),
      term_(term),
      keyspace_only_(keyspace_only),
      events_(std::move(events)),
      reading_(std::make_shared<Reading>()) {}

// A newer snapshot may have had the file removed. Closing it then frees its blocks, which would
// stop the loop for long enough to cause an election.
SnapshotSender::~SnapshotSender() {
  reading_->abandoned = true;
  host_.run(
      Lane::kBackground, [reading = reading_] { reading->file = nullptr; }, [] {});
}

void SnapshotSender::start() {
  acknowledged_us_ = host_.monotonic_us();
  read_on();
}

void SnapshotSender::acknowledged(const peer::SnapshotAck& ack) {
  if (finished_ || ack.term != term_ || ack.cut != source_.cut) return;
  if (ack.failed) return finish(absl::AbortedError("the follower could not receive or load it"));
  if (ack.offset > source_.bytes || ack.offset == acknowledged_) return;
  // After a resend the follower may acknowledge more than was sent again: the first copy had
  // arrived after all.
  sent_ = ack.offset < acknowledged_ ? ack.offset : std::max(sent_, ack.offset);
  acknowledged_ = ack.offset;
  acknowledged_us_ = host_.monotonic_us();
  if (acknowledged_ == source_.bytes) return finish(absl::OkStatus());
  send_on();
}

void SnapshotSender::tick() {
  const int64_t now_us = host_.monotonic_us();
  if (finished_ || now_us - acknowledged_us_ < kResendUs) return;
  acknowledged_us_ = now_us;
  sent_ = acknowledged_;
  blocks_.clear();
  read_on();
}

void SnapshotSender::read_on() {
  const uint64_t offset = blocks_.empty() ? sent_ : blocks_.back().end();
  if (busy_ || blocks_.size() >= kBlocksAhead || offset >= source_.bytes) return;
  busy_ = true;
  reading_->block.offset = offset;
  host_.run(
      Lane::kBackground,
      [reading = reading_, &files = host_.file_system(), path = source_.path,
       size = std::min(kReadBytes, source_.bytes - offset)] {
        reading->status = reading->read(files, path, size);
      },
      [this, reading = reading_] {
        if (!reading->abandoned) block_read();
      });
}

void SnapshotSender::block_read() {
  if (finished_) return;
  if (!reading_->status.ok()) return finish(reading_->status);
  busy_ = false;
  blocks_.push_back(std::exchange(reading_->block, {}));
  send_on();
}

void SnapshotSender::send_on() {
  const uint64_t end = acknowledged_ + kWindowBytes;
  while (true) {
    // Also drops what was read before sending went back to an earlier offset.
    while (!blocks_.empty() && (sent_ < blocks_.front().offset || sent_ >= blocks_.front().end()))
      blocks_.pop_front();
    if (blocks_.empty() || sent_ >= end) break;
    if (sent_ > acknowledged_ && events_.must_give_way && events_.must_give_way()) break;
    if (!send_chunks(std::min({end, sent_ + kBurstBytes, blocks_.front().end()}))) return;
  }
  read_on();
}

bool SnapshotSender::send_chunks(uint64_t end) {
  const std::shared_ptr<Reading> reading = reading_;  // `send` may destroy this
  const Block& block = blocks_.front();
  while (sent_ < end) {
    peer::SnapshotChunk chunk;
    chunk.term = term_;
    chunk.cut = source_.cut;
    chunk.total_bytes = source_.bytes;
    chunk.offset = sent_;
    chunk.keyspace_only = keyspace_only_;
    chunk.bytes = block.bytes.substr(sent_ - block.offset, std::min(kChunkBytes, end - sent_));
    sent_ += chunk.bytes.size();
    events_.send(std::move(chunk));
    if (reading->abandoned) return false;
  }
  return true;
}

void SnapshotSender::finish(const absl::Status& status) {
  finished_ = true;
  const auto finished = events_.finished;  // it may destroy this
  finished(status);
}

}  // namespace kvorum::server
