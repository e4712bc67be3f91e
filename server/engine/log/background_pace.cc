#include "server/engine/log/background_pace.h"

#include <algorithm>
#include <utility>

namespace kvorum::server {

namespace {

// After so long without a sign of it, the log or the background work counts as resting.
constexpr int64_t kRestingUs = 2'000'000;
// The pieces are doubled after so long without a slow sync.
constexpr int64_t kSteadyUs = 1'000'000;
constexpr int64_t kUnnoticedDelayUs = 500;

}  // namespace

void BackgroundPace::log_synced(int64_t begin_us, int64_t end_us) {
  const int64_t took_us = end_us - begin_us;
  synced_us_ = end_us;
  if (begin_us - asked_us_ >= kRestingUs) {
    quiet_sync_us_ += (took_us - quiet_sync_us_) / 16;
  } else if (took_us > quiet_sync_us_ * 3 / 2 + kUnnoticedDelayUs) {
    piece_bytes_ = std::max(piece_bytes_ / 2, kShortestPieceBytes);
    steady_since_us_ = end_us;
  }
}

uint64_t BackgroundPace::next_piece_bytes(int64_t now_us) {
  const bool begins = now_us - std::exchange(asked_us_, now_us) >= kRestingUs;
  const bool log_rests = now_us - synced_us_ >= kRestingUs;
  if (begins || log_rests) {
    piece_bytes_ = kShortestPieceBytes;
    steady_since_us_ = now_us;
  } else if (now_us - steady_since_us_ >= kSteadyUs) {
    piece_bytes_ = std::min(2 * piece_bytes_, kLongestPieceBytes);
    steady_since_us_ = now_us;
  }
  return log_rests ? kLongestPieceBytes : piece_bytes_;
}

}  // namespace kvorum::server
