#include "server/archive/archive_state.h"

#include "base/check.h"

namespace kvorum::server {

void ArchiveState::enter(Phase phase, int64_t now_us) {
  phase_ = phase;
  since_us_ = now_us;
  CHECK(!takes_log() || tip().lsn != storage::Lsn{0}) << "the log goes on from a record";
}

uint64_t ArchiveState::log_bytes_since_snapshot() const {
  const double ratio = plain_bytes_ > stored_bytes_
                           ? static_cast<double>(plain_bytes_) / static_cast<double>(stored_bytes_)
                           : 1;
  const auto listed = static_cast<uint64_t>(static_cast<double>(chain_.log_bytes_since) * ratio);
  return listed + plain_bytes_ - counted_from_;
}

void ArchiveState::survey_again(int64_t now_us) {
  CHECK(is(Phase::kNeedsChain));
  enter(Phase::kSurveying, now_us);
}

void ArchiveState::continue_at(const storage::Continuation& found, int64_t now_us) {
  CHECK(is(Phase::kSurveying));
  chain_ = found;
  counted_from_ = plain_bytes_;
  uptime_offset_ms_ =
      std::max(uptime_offset_ms_, static_cast<int64_t>(found.uptime_ms) - now_us / 1000);
  enter(found.needs_snapshot ? Phase::kRepairing : Phase::kCurrent, now_us);
}

void ArchiveState::need_chain(int64_t now_us) {
  idle_until_ = storage::Lsn{0};
  enter(Phase::kNeedsChain, now_us);
}

void ArchiveState::objects_lost(int64_t now_us) {
  CHECK(is(Phase::kCurrent));
  enter(Phase::kRepairing, now_us);
}

void ArchiveState::log_read(storage::Lsn last) {
  CHECK(takes_log());
  idle_until_ = last;
}

void ArchiveState::log_uploaded(const storage::ArchiveObject& object, uint64_t plain_bytes) {
  CHECK(takes_log() && object.from == tip()) << "a chain has no gap";
  chain_.tip = object.to;
  if (object.write_ms != 0) chain_.write_ms = object.write_ms;
  plain_bytes_ += plain_bytes;
  stored_bytes_ += object.bytes;
}

void ArchiveState::chain_begun(const storage::ArchiveObject& snapshot, int64_t now_us) {
  CHECK(is(Phase::kNeedsChain));
  chain_.tip = snapshot.from;
  chain_.newest_snapshot = snapshot;
  chain_.log_bytes_since = 0;
  counted_from_ = plain_bytes_;
  enter(Phase::kCurrent, now_us);
}

void ArchiveState::snapshot_uploaded(const storage::ArchiveObject& snapshot, uint64_t plain_bytes,
                                     int64_t now_us) {
  CHECK_LE(snapshot.from.lsn, tip().lsn) << "a later snapshot waits for the log";
  CHECK_LE(plain_bytes, plain_bytes_);
  chain_.newest_snapshot = snapshot;
  chain_.log_bytes_since = 0;
  counted_from_ = plain_bytes;
  if (is(Phase::kRepairing)) enter(Phase::kCurrent, now_us);
}

}  // namespace kvorum::server
