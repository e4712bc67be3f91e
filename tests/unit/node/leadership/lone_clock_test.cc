// A node alone has only its own clock: what must stay right though that is wrong.
#include <gtest/gtest.h>

#include <string>

#include "base/text.h"
#include "server/engine/log/disk_writer.h"
#include "server/engine/persistence/persistence.h"
#include "storage/log/wal.h"
#include "tests/unit/node/node_fixture.h"

namespace kvorum::server {
namespace {

constexpr int64_t kHourMs = 3'600'000;
constexpr int64_t kYearMs = 365 * 24 * kHourMs;

class LoneClockTest : public NodeFixture {
 protected:
  void shift_clock(int64_t ms) {
    host.wall_now_us += ms * 1000;
    node->refresh_clock();
  }
  int64_t number(const std::vector<std::string>& words) { return std::stoll(run(words).substr(1)); }
  void save() {
    ASSERT_TRUE(node->persistence().start_snapshot().ok());
    finish_snapshot();
  }
  void fill_disk() {
    host.disk.set_capacity(host.disk.used_bytes());
    run({"SET", "k", std::string(400'000, 'x')});
    ASSERT_TRUE(node->log().disk().full());
  }
  // The clock is ahead while "seen" is read, and is corrected then. Nobody has read "other".
  void see_a_key_expire_on_a_full_disk() {
    run({"SET", "seen", "v", "EX", "82800"});
    run({"SET", "other", "v", "EX", "3600"});
    fill_disk();
    shift_clock(24 * kHourMs);
    EXPECT_EQ(run({"GET", "seen"}), "$-1\r\n");
    shift_clock(-24 * kHourMs);
  }
  void make_room(uint64_t bytes = UINT64_MAX) {
    host.disk.set_capacity(bytes);
    while (node->log().disk().full()) {
      advance_ms(1100);
      node->tick();
      settle();
    }
  }
};

TEST_F(LoneClockTest, OnAFullDiskOnlyKeysThatWereReadAsExpiredStayGone) {
  see_a_key_expire_on_a_full_disk();
  EXPECT_EQ(run({"GET", "seen"}), "$-1\r\n");
  EXPECT_EQ(run({"GET", "other"}), "$1\r\nv\r\n");

  make_room();
  EXPECT_EQ(run({"SET", "k", "v"}), kOk) << "at once";
  tick();
  EXPECT_EQ(run({"GET", "seen"}), "$-1\r\n");
  EXPECT_EQ(run({"GET", "other"}), "$1\r\nv\r\n");
  EXPECT_EQ(run({"SET", "seen", "again", "EX", "10"}), kOk);
  EXPECT_EQ(run({"GET", "seen"}), "$5\r\nagain\r\n");
}

TEST_F(LoneClockTest, KeysReadAsExpiredAreDeletedWhenTheDiskHasRoom) {
  see_a_key_expire_on_a_full_disk();
  make_room();
  tick();
  settle();
  restart();
  EXPECT_EQ(run({"GET", "seen"}), "$-1\r\n");
  EXPECT_EQ(run({"GET", "other"}), "$1\r\nv\r\n");
}

// There is a little room, but not enough for the record that deletes the keys.
TEST_F(LoneClockTest, KeysReadAsExpiredAreDeletedThoughTheDiskFillsUpAgain) {
  const auto name = [](int i) { return base::concat(i, std::string(10'000, 'n')); };
  for (int i = 0; i < 100; ++i) run({"SET", name(i), "v", "EX", "82800"});
  run({"SET", "other", "v", "EX", "3600"});
  fill_disk();
  shift_clock(24 * kHourMs);
  for (int i = 0; i < 100; ++i) ASSERT_EQ(run({"GET", name(i)}), "$-1\r\n");
  shift_clock(-24 * kHourMs);

  make_room(host.disk.used_bytes() + 100'000);
  EXPECT_EQ(run({"SET", name(0), "again"}), kOk);
  tick();
  settle();
  ASSERT_TRUE(node->log().disk().full());
  make_room();
  for (int i = 0; i < 3; ++i) tick();
  settle();
  restart();
  EXPECT_EQ(run({"DBSIZE"}), ":2\r\n");
  EXPECT_EQ(run({"GET", name(0)}), "$5\r\nagain\r\n");
  EXPECT_EQ(run({"GET", "other"}), "$1\r\nv\r\n");
}

TEST_F(LoneClockTest, FieldsHiddenOnAFullDiskStayGoneAndAreRemovedWhenThereIsRoom) {
  for (const std::string key : {"small", "large", "whole", "unread"}) {
    run({"HSETEX", key, "EX", "3000", "FIELDS", "1", "first", "v"});
    run({"HSETEX", key, "EX", "6000", "FIELDS", "1", "second", "v"});
    if (key != "whole") run({"HSET", key, "stays", std::string(key == "large" ? 2000 : 1, 'v')});
  }
  const auto expect_expiring = [this](int64_t fields) {
    EXPECT_EQ(number({"HLEN", "small"}), fields + 1);
    EXPECT_EQ(number({"HLEN", "large"}), fields + 1);
    EXPECT_EQ(number({"EXISTS", "whole"}), fields);
  };
  fill_disk();
  shift_clock(kHourMs);
  expect_expiring(1);
  shift_clock(kHourMs);
  expect_expiring(0);
  shift_clock(-2 * kHourMs);
  expect_expiring(0);
  EXPECT_EQ(run({"KEYS", "whole"}), "*0\r\n");

  make_room();
  EXPECT_EQ(number({"HSETEX", "small", "FNX", "EX", "10", "FIELDS", "1", "first", "again"}), 1);
  tick();
  settle();
  restart();
  EXPECT_EQ(number({"HDEL", "small", "first"}), 1);
  expect_expiring(0);
  EXPECT_EQ(number({"HLEN", "unread"}), 3);
}

TEST_F(LoneClockTest, FieldsHiddenInEqualHashesOfTwoDatabasesStayGone) {
  run({"MULTI"});
  run({"HSETEX", "h", "EX", "3000", "FIELDS", "1", "f", "v"});
  run({"COPY", "h", "h", "DB", "1"});
  run({"EXEC"});
  const auto expect_gone = [this] {
    for (const char* database : {"0", "1"}) {
      run({"SELECT", database});
      EXPECT_EQ(number({"HLEN", "h"}), 0) << database;
    }
  };
  fill_disk();
  shift_clock(kHourMs);
  expect_gone();
  shift_clock(-kHourMs);
  make_room();
  tick();
  settle();
  restart();
  expect_gone();
}

TEST_F(LoneClockTest, IdleTimeDoesNotFollowTheWallClock) {
  run({"SET", "saved", "v"});
  save();
  run({"SET", "logged", "v"});
  for (const int64_t wrong_ms : {kHourMs, -kHourMs}) {
    shift_clock(wrong_ms);
    EXPECT_EQ(number({"OBJECT", "IDLETIME", "logged"}), 0);
    restart();
    shift_clock(-wrong_ms);
    EXPECT_EQ(number({"OBJECT", "IDLETIME", "saved"}), 0);
    EXPECT_EQ(number({"OBJECT", "IDLETIME", "logged"}), 0);
  }
  advance_ms(5000);
  EXPECT_EQ(number({"OBJECT", "IDLETIME", "saved"}), 5);
}

TEST_F(LoneClockTest, ASnapshotIsDueThoughTheClockWasWrongAtTheStart) {
  set_option("snapshot-interval", "3600");
  shift_clock(70 * kYearMs);
  restart();
  shift_clock(-70 * kYearMs);
  const int64_t now_s = host.wall_now_us / 1'000'000;
  EXPECT_NEAR(static_cast<double>(number({"LASTSAVE"})), static_cast<double>(now_s), 1);
  run({"SET", "k", "v"});
  advance_ms(kHourMs - 2000);
  tick();
  EXPECT_FALSE(node->persistence().snapshot_in_progress());
  advance_ms(3000);
  tick();
  EXPECT_TRUE(node->persistence().snapshot_in_progress());
  finish_snapshot();
  EXPECT_GE(number({"LASTSAVE"}), now_s + 3600);
}

// Clients that wait for the end of BGSAVE look at LASTSAVE.
TEST_F(LoneClockTest, LastsaveMovesWithEverySnapshot) {
  run({"SET", "k", "v"});
  save();
  const int64_t first = number({"LASTSAVE"});
  advance_ms(5000);
  save();
  EXPECT_GE(number({"LASTSAVE"}), first + 5);
}

// keep-for promises that every moment of the last hour can be restored.
TEST_F(LoneClockTest, KeepForKeepsTheLogThoughTheClockWasAheadBeforeTheStart) {
  set_option("keep-for", "3600");
  set_option("snapshot-interval", "0");
  set_option("segment-size", "1mb");
  restart();
  const auto fill_and_save = [this] {
    for (int i = 0; i < 3; ++i) run({"SET", "k", std::string(1 << 20, 'x')});
    save();
    advance_ms(5000);
  };
  fill_and_save();
  fill_and_save();
  shift_clock(kHourMs - 7000);
  fill_and_save();
  shift_clock(7000 - kHourMs);
  restart();
  advance_ms(8000);
  fill_and_save();
  EXPECT_EQ(node->log().wal().oldest_lsn(), storage::Lsn{1});
}

}  // namespace
}  // namespace kvorum::server
