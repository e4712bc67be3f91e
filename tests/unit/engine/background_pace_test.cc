#include "server/engine/log/background_pace.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <vector>

namespace kvorum::server {
namespace {

// A disk with one queue, on which each sync of the log waits for one piece.
struct PacedDisk {
  static constexpr int64_t kSyncUs = 2000;

  explicit PacedDisk(uint64_t bytes_per_us) {
    for (; now_us < 1'000'000; now_us += kSyncUs) pace.log_synced(now_us, now_us + kSyncUs);
    while (now_us < 30'000'000) {
      piece_bytes = pace.next_piece_bytes(now_us);
      syncs_us.push_back(kSyncUs + static_cast<int64_t>(piece_bytes / bytes_per_us));
      pace.log_synced(now_us, now_us + syncs_us.back());
      now_us += syncs_us.back();
    }
    std::ranges::sort(syncs_us);
  }

  BackgroundPace pace;
  int64_t now_us = 0;
  uint64_t piece_bytes = 0;
  std::vector<int64_t> syncs_us;
};

// Below 132 MB/s even the shortest piece takes longer than a sync.
TEST(BackgroundPace, AtMostDoublesTheLogsSyncs) {
  for (const uint64_t bytes_per_us : {135, 250, 500, 1000, 4000}) {
    const PacedDisk disk(bytes_per_us);
    EXPECT_LE(disk.syncs_us[disk.syncs_us.size() * 99 / 100], 2 * PacedDisk::kSyncUs)
        << bytes_per_us;
  }
}

TEST(BackgroundPace, WritesLongPiecesWhereNobodyNotices) {
  EXPECT_EQ(PacedDisk(4000).piece_bytes, BackgroundPace::kLongestPieceBytes);
  PacedDisk slow(125);
  EXPECT_EQ(slow.piece_bytes, BackgroundPace::kShortestPieceBytes);
  EXPECT_EQ(slow.pace.next_piece_bytes(slow.now_us + 3'000'000),
            BackgroundPace::kLongestPieceBytes);
}

}  // namespace
}  // namespace kvorum::server
