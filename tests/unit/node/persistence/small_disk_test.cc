// Snapshots and writers on a disk of a few times the data.
#include <array>
#include <string>
#include <tuple>

#include "base/random_numbers.h"
#include "server/engine/persistence/persistence.h"
#include "storage/snapshot/snapshot_file.h"
#include "tests/unit/node/node_fixture.h"

namespace kvorum::server {
namespace {

// Two snapshots of 10 MB. Only `keep-for` wants the older one.
class SmallDiskWithHistory : public NodeFixture {
 protected:
  static constexpr uint64_t kLargeDisk = 1 << 30;

  SmallDiskWithHistory() {
    set_option("keep-for", "3600");
    set_option("snapshot-interval", "0");
    set_option("segment-size", "1mb");
    set_option("write-dump", "no");
    set_option("fsync", "everysec");
    host.disk.set_capacity(kLargeDisk);
    restart();
    for (int key = 0; key < 200; ++key) run({"SET", std::to_string(key), std::string(50'000, 'v')});
    for (int snapshot = 0; snapshot < 2; ++snapshot) {
      advance_ms(7'200'000);
      begin_snapshot();
      finish_snapshot();
    }
  }

  void look_at_disk() {
    advance_ms(200);
    tick();
    settle();
  }
  uint64_t free_bytes() { return *host.disk.free_bytes(options.values().data_dir); }
  void leave_free(uint64_t megabytes) {
    host.disk.set_capacity(kLargeDisk - free_bytes() + (megabytes << 20));
    look_at_disk();
  }
  void begin_snapshot() {
    look_at_disk();
    run({"INCR", "changes"});
    run({"BGSAVE"});
  }
  size_t snapshots() {
    return storage::list_snapshots(host.disk, options.values().data_dir)->size();
  }
};

TEST_F(SmallDiskWithHistory, ASnapshotThatHasBegunGetsTheRoomOfAnOldOne) {
  begin_snapshot();
  leave_free(4);
  finish_snapshot();
  EXPECT_EQ(node->persistence().figures().snapshots_taken, 3u);
}

TEST_F(SmallDiskWithHistory, ACancelledSnapshotCostsNoHistory) {
  leave_free(16);
  begin_snapshot();
  while (free_bytes() > 9 << 20) {
    ASSERT_TRUE(node->persistence().snapshot_in_progress());
    tick();
    pump();
  }
  execute(*client, {"BGSAVE", "CANCEL"});  // its file is removed after the next look
  look_at_disk();
  look_at_disk();
  EXPECT_EQ(node->persistence().figures().snapshots_taken, 2u);
  EXPECT_EQ(snapshots(), 2u);
}

TEST_F(SmallDiskWithHistory, AWriteWaitsForASnapshotThatWaitsForItsRoom) {
  leave_free(16);
  begin_snapshot();
  finish_snapshot();
  run({"BGSAVE"});
  Session& writer = connect();
  const std::string value(4 << 20, 'v');
  EXPECT_NE(execute(writer, {"SET", "long", value}), Execution::kDone);
  finish_snapshot();
  for (int look = 0; look < 10 && writer.waits(); ++look) look_at_disk();
  EXPECT_EQ(run(writer, {"SET", "long", value}), kOk);
}

struct Writer {
  Session* session = nullptr;
  bool awaits_reply = false;
};

// The order of the threads is drawn. Parameters: a seed, `keep-for`, and whether a client asks for
// a snapshot as soon as the last one has ended.
class DrawnSmallDisk : public NodeFixture,
                       public testing::WithParamInterface<std::tuple<int, std::string, bool>> {};

TEST_P(DrawnSmallDisk, NoSnapshotAndNoWriteFails) {
  constexpr size_t kDiskBytes = 16 << 20, kValueBytes = 50'000;
  constexpr size_t kKeys = kDiskBytes * 10 / 28 / kValueBytes, kWrites = 8 * kKeys;
  const auto& [seed, keep_for, saves] = GetParam();
  base::RandomNumbers random(static_cast<uint64_t>(seed));
  set_option("keep-for", keep_for);
  set_option("write-dump", "no");  // this disk has no room for one
  host.disk.set_capacity(kDiskBytes);
  advance_ms(200);
  tick();
  settle();
  std::array<Writer, 4> writers;
  for (Writer& writer : writers) writer.session = &connect();
  const size_t writer_count = 1 + random.below(writers.size());
  Session& saver = connect();
  size_t sent = 0, answered = 0;
  for (int step = 0; answered < kWrites; ++step) {
    ASSERT_LT(step, 1'000'000) << "a writer waits for ever";
    const uint64_t draw = random.below(8);
    if (draw == 0) {
      advance_ms(10);
      tick();
    } else if (draw == 1) {
      host.run_one(Lane::kBackground);
    } else if (draw < 5) {
      if (!host.run_one(Lane::kSync)) host.run_one(Lane::kWal);
    } else if (Writer& writer = writers[random.below(writer_count)];
               sent < kWrites && !writer.awaits_reply && !writer.session->waits() &&
               execute(*writer.session, {"SET", std::to_string(sent % kKeys),
                                         std::string(kValueBytes, 'v')}) == Execution::kDone) {
      ++sent;
      writer.awaits_reply = true;
    }
    if (saves && !node->persistence().snapshot_in_progress() && random.below(4) == 0) {
      ASSERT_EQ(execute(saver, {"BGSAVE"}), Execution::kDone);
    }
    node->end_turn();
    ASSERT_THAT(take(saver), testing::Not(testing::HasSubstr("-")));
    for (Writer& writer : writers) {
      const std::string reply = take(*writer.session);
      if (reply.empty()) continue;
      ASSERT_EQ(reply, kOk);
      writer.awaits_reply = false;
      ++answered;
    }
  }
  EXPECT_THAT(host.log_lines, testing::Each(testing::Not(testing::HasSubstr(" failed: "))));
  EXPECT_GT(node->persistence().figures().snapshots_taken, 8u);
}

INSTANTIATE_TEST_SUITE_P(Seeds, DrawnSmallDisk,
                         testing::Combine(testing::Range(0, 10), testing::Values("0", "3600"),
                                          testing::Bool()));

}  // namespace
}  // namespace kvorum::server
