#include "server/cluster/core/snapshot_turns.h"

namespace kvorum::server {

using SnapshotState = peer::Standing::Snapshot;

bool SnapshotTurns::ask(uint64_t data_bytes) {
  // A peer that takes longer than this has a stuck disk.
  constexpr int64_t kLeastPatienceUs = 10'000'000;
  constexpr uint64_t kSlowBytesPerUs = 20;
  asked_us_ = clock_.monotonic_us();
  if (!waits_since_us_.has_value()) waits_since_us_ = asked_us_;
  const int64_t waited_us = asked_us_ - *waits_since_us_;
  uint64_t peers = 0;
  int64_t rank = 1;
  bool is_taken = !overtaken_.empty();
  for (const auto& [id, standing] : standings_.others()) {
    if (cluster_.ready_link(id) == nullptr) continue;
    ++peers;
    if (id < cluster_.identity().node) ++rank;
    is_taken |= standing.snapshot == SnapshotState::kWriting ||
                (standing.snapshot == SnapshotState::kWaiting && id < cluster_.identity().node);
  }
  // By rank, so that the others do not give up on a stuck peer at the same moment.
  const int64_t patience_us =
      rank * (kLeastPatienceUs + static_cast<int64_t>(peers * data_bytes / kSlowBytesPerUs));
  // Within a heartbeat, the requests that peers have made at the same time arrive.
  const int64_t wait_us = is_taken ? patience_us : cluster_.heartbeat_us();
  if (peers != 0 && waited_us < wait_us) return false;
  waits_since_us_.reset();
  return true;
}

void SnapshotTurns::tick(bool writing) {
  constexpr int64_t kForgottenAfterUs = 1'000'000;
  if (writing || clock_.monotonic_us() - asked_us_ > kForgottenAfterUs) waits_since_us_.reset();
  for (const auto& [id, standing] : standings_.others()) {
    if (standing.snapshot != SnapshotState::kWaiting || cluster_.ready_link(id) == nullptr) {
      overtaken_.erase(id);
    } else if (writing && id > cluster_.identity().node) {
      overtaken_.insert(id);
    }
  }
  const bool is_in_line = waits_since_us_.has_value() && overtaken_.empty();
  standings_.set_snapshot(writing      ? SnapshotState::kWriting
                          : is_in_line ? SnapshotState::kWaiting
                                       : SnapshotState::kNone);
}

}  // namespace kvorum::server
