// How much a snapshot or a dump writes before it waits for the disk. A sync of the log queues
// behind such a piece, so the pieces are short while they make those syncs slower. Belongs to the
// loop.
#pragma once

#include <cstdint>

namespace kvorum::server {

class BackgroundPace {
 public:
  // One request to a network disk.
  static constexpr uint64_t kShortestPieceBytes = 256 << 10;
  static constexpr uint64_t kLongestPieceBytes = 4 << 20;

  // For a sync that replies wait for. The times are monotonic.
  void log_synced(int64_t begin_us, int64_t end_us);
  // A power of two. Call it before each background job.
  [[nodiscard]] uint64_t next_piece_bytes(int64_t now_us);

 private:
  static constexpr int64_t kLongAgoUs = INT64_MIN / 2;

  uint64_t piece_bytes_ = kShortestPieceBytes;
  int64_t quiet_sync_us_ = 0;  // the moving average without background work
  int64_t synced_us_ = kLongAgoUs, asked_us_ = kLongAgoUs;
  int64_t steady_since_us_ = 0;  // no sync has been slow since, and the pieces have not changed
};

}  // namespace kvorum::server
