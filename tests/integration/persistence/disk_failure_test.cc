// A disk that is full, that fails, or that no longer syncs.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>
#include <sys/mount.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <string>

#include "tests/integration/server_process.h"
#include "tests/integration/write_load.h"

namespace kvorum::integration {
namespace {

using ::testing::AnyOf;
using ::testing::HasSubstr;
using ::testing::StartsWith;

constexpr int kFailingConnections = 3;

class DiskFailureTest : public ::testing::Test {
 protected:
  void expect_nothing_lost_and_a_restart() {
    EXPECT_EQ(load_.check(server_.port()), "") << server_.log();
    EXPECT_EQ(server_.stop(SIGTERM), (Exit{0, 0})) << server_.log();
    ASSERT_TRUE(server_.start()) << server_.log() << server_.error();
    EXPECT_EQ(load_.check(server_.port()), "") << server_.log();
    EXPECT_EQ(server_.ask({"SET", "after", "restart"}), "OK");
  }

  void wait_until_writes_are_refused() {
    EXPECT_TRUE(eventually([this] { return load_.refused() > 0; })) << server_.log();
    EXPECT_TRUE(eventually([this] { return load_.answered() > 500; })) << server_.log();
  }

  // Waits until writes are taken again. Removes its key afterwards, so that DBSIZE stays right.
  void wait_until_writes_are_taken() {
    EXPECT_TRUE(eventually([this] {
      return server_.ask({"SET", "room", "1"}) == "OK";
    })) << server_.log();
    EXPECT_EQ(server_.ask({"DEL", "room"}), "1");
  }

  // The process ends by itself, says why, and the next start has what was acknowledged.
  void expect_the_end(const std::string& fail_point, const std::string& message,
                      const std::string& fsync = "always") {
    ASSERT_TRUE(server_.start({"--fsync", fsync}, fail_point)) << server_.log() << server_.error();
    load_.start(server_.port(), 1'000'000);
    const Exit exit = server_.exit();
    load_.join();
    EXPECT_EQ(exit, (Exit{1, 0})) << server_.log();
    EXPECT_THAT(server_.log(), HasSubstr(message));
    EXPECT_THAT(server_.log(), HasSubstr("the log cannot be written; check the disk"));
    EXPECT_GT(load_.answered(), 0U);
    ASSERT_TRUE(server_.start()) << server_.log() << server_.error();
    EXPECT_EQ(load_.check(server_.port()), "") << fail_point << "\n" << server_.log();
    EXPECT_EQ(server_.stop(SIGTERM), (Exit{0, 0}));
  }

  ServerProcess server_{{"--segment-size", "65536"}};
  WriteLoad load_{kFailingConnections, 11};
};

TEST_F(DiskFailureTest, WritesAreRefusedWhileTheDiskIsFullAndTakenWhenThereIsRoom) {
  ASSERT_TRUE(server_.start({}, "wal.write:after:20:times:4=enospc"));
  load_.start(server_.port(), 1'000'000);
  wait_until_writes_are_refused();
  EXPECT_TRUE(server_.logs("disk full: records above lsn"));
  wait_until_writes_are_taken();
  load_.stop();
  load_.join();
  expect_nothing_lost_and_a_restart();
}

TEST_F(DiskFailureTest, UnsyncedWritesAreRefusedWhileTheDiskIsFull) {
  ASSERT_TRUE(server_.start({"--fsync", "never"}, "wal.write:after:20:times:4=enospc"));
  load_.start(server_.port(), 1'000'000);
  wait_until_writes_are_refused();
  wait_until_writes_are_taken();
  load_.stop();
  load_.join();
  expect_nothing_lost_and_a_restart();
}

TEST_F(DiskFailureTest, AnUnsyncedWriteThatFailsEndsTheProcess) {
  expect_the_end("wal.write:after:20=eio", ".wal: input/output error", "never");
}

TEST_F(DiskFailureTest, ReadsGoOnWhileTheDiskIsFull) {
  ASSERT_TRUE(server_.start({}, "wal.write:after:20:times:always=enospc"));
  const std::unique_ptr<Client> client = server_.connect();
  std::string last = "OK";
  long long kept = 0;
  while ((last = client->ask({"INCR", "counter"})) == std::to_string(kept + 1)) ++kept;
  EXPECT_THAT(last, StartsWith("-MISCONF"));
  EXPECT_GT(kept, 0);
  EXPECT_EQ(client->ask({"GET", "counter"}), std::to_string(kept));
  EXPECT_THAT(client->ask({"SET", "a", "1"}), StartsWith("-MISCONF"));
  EXPECT_EQ(client->ask({"MULTI"}), "OK");
  EXPECT_THAT(client->ask({"SET", "a", "1"}), StartsWith("-MISCONF"));
  EXPECT_THAT(client->ask({"EXEC"}), StartsWith("-EXECABORT"));
  EXPECT_EQ(client->ask({"EXISTS", "a"}), "0");
  EXPECT_EQ(server_.stop(SIGKILL), (Exit{-1, SIGKILL}));
  ASSERT_TRUE(server_.start()) << server_.log() << server_.error();
  EXPECT_EQ(server_.ask({"GET", "counter"}), std::to_string(kept));
}

TEST_F(DiskFailureTest, NothingIsLostWhenEveryKindOfCallMeetsAFullDisk) {
  for (const char* fail_point :
       {"wal.create:after:3:times:2=enospc", "wal.write:after:9=enospc;wal.write:after:11=enospc",
        "wal.rename:after:1=enospc", "snapshot.create:times:2=enospc",
        "snapshot.write:after:1:times:3=enospc", "snapshot.rename=enospc"}) {
    SCOPED_TRACE(fail_point);
    ASSERT_TRUE(server_.start({}, fail_point)) << server_.log() << server_.error();
    load_.start(server_.port(), 3000);
    load_.join();
    wait_until_writes_are_taken();
    EXPECT_EQ(load_.check(server_.port()), "") << server_.log();
    EXPECT_EQ(server_.stop(SIGKILL), (Exit{-1, SIGKILL}));
  }
  ASSERT_TRUE(server_.start()) << server_.log() << server_.error();
  EXPECT_EQ(load_.check(server_.port()), "") << server_.log();
}

// On a file system that is really full, where this user may mount one; else on fail points.
TEST_F(DiskFailureTest, AFileSystemThatFillsUpLosesNothing) {
  std::filesystem::create_directory(server_.data_directory());
  const bool mounted =
      ::mount("tmpfs", server_.data_directory().c_str(), "tmpfs", 0, "size=3m") == 0;
  // The server starts once before the disk is filled: a new data directory has to be empty.
  ASSERT_TRUE(server_.start({}, "")) << server_.log() << server_.error();
  EXPECT_EQ(server_.stop(SIGTERM), (Exit{0, 0}));
  const std::string ballast = server_.data_directory() + "/ballast";
  if (mounted) std::ofstream(ballast) << std::string(2'000'000, 'x');
  ASSERT_TRUE(server_.start({}, mounted ? "" : "wal.write:after:30:times:3=enospc"));
  // The disk has no room for two snapshots of that, and the log cannot be shortened without one.
  if (mounted) server_.ask({"SET", "much", std::string(500'000, 'x')});
  load_.start(server_.port(), 1'000'000);
  wait_until_writes_are_refused();
  if (mounted) std::filesystem::remove(ballast);
  wait_until_writes_are_taken();
  if (mounted) {
    EXPECT_EQ(server_.ask({"DEL", "much"}), "1");
  }
  load_.stop();
  load_.join();
  expect_nothing_lost_and_a_restart();
  server_.stop(SIGKILL);
  EXPECT_EQ(::umount2(server_.data_directory().c_str(), MNT_DETACH), mounted ? 0 : -1);
}

TEST_F(DiskFailureTest, AnExhaustedQuotaIsTreatedAsAFullDisk) {
  const std::string used_up = server_.root() + "/quota";
  Surroundings surroundings;
  surroundings.environment = {{"LD_PRELOAD", KVORUM_QUOTA_LIBRARY},
                              {"KVORUM_QUOTA_USED_UP", used_up}};
  server_.place(surroundings);
  ASSERT_TRUE(server_.start()) << server_.log() << server_.error();
  EXPECT_EQ(server_.ask({"SET", "a", "1"}), "OK");
  load_.start(server_.port(), 1'000'000);
  std::ofstream(used_up) << "now";
  wait_until_writes_are_refused();
  EXPECT_TRUE(server_.logs("quota exceeded"));
  EXPECT_EQ(server_.ask({"GET", "a"}), "1");
  std::filesystem::remove(used_up);
  wait_until_writes_are_taken();
  load_.stop();
  load_.join();
  EXPECT_EQ(server_.ask({"DEL", "a"}), "1");
  expect_nothing_lost_and_a_restart();
}

TEST_F(DiskFailureTest, AFailedWriteEndsTheProcess) {
  ASSERT_NO_FATAL_FAILURE(expect_the_end("wal.write:after:25=eio", "write of"));
  // Soon, but after the three or four syncs of the start.
  ASSERT_NO_FATAL_FAILURE(expect_the_end("wal.write:after:10=eio", "write of"));
}

TEST_F(DiskFailureTest, AFailedSyncEndsTheProcess) {
  ASSERT_NO_FATAL_FAILURE(expect_the_end("wal.sync:after:40=eio", "sync of"));
  ASSERT_NO_FATAL_FAILURE(expect_the_end("wal.sync:after:4=eio", "sync of"));
  ASSERT_NO_FATAL_FAILURE(expect_the_end("wal.sync:after:4=enospc", "sync of"));
}

TEST_F(DiskFailureTest, AFailedSnapshotIsReportedAndTheServerGoesOn) {
  ASSERT_TRUE(server_.start({}, "snapshot.sync=eio")) << server_.log();
  EXPECT_EQ(server_.ask({"SET", "a", "1"}), "OK");
  EXPECT_THAT(server_.ask({"SAVE"}), StartsWith("-ERR the snapshot could not be written"));
  EXPECT_THAT(server_.ask({"INFO", "persistence"}), HasSubstr("rdb_last_bgsave_status:err"));
  EXPECT_EQ(server_.ask({"SET", "a", "2"}), "OK");
  EXPECT_EQ(server_.ask({"SAVE"}), "OK");
  EXPECT_THAT(server_.ask({"INFO", "persistence"}), HasSubstr("rdb_last_bgsave_status:ok"));
  EXPECT_EQ(server_.stop(SIGKILL), (Exit{-1, SIGKILL}));
  ASSERT_TRUE(server_.start()) << server_.log();
  EXPECT_EQ(server_.ask({"GET", "a"}), "2");
}

TEST_F(DiskFailureTest, AStartThatCannotReadOrWriteSaysWhy) {
  for (const char* fail_point : {"identity.write=enospc", "identity.sync=eio", "wal.create=enospc",
                                 "wal.sync=eio", "directory.list=eio"}) {
    SCOPED_TRACE(fail_point);
    EXPECT_FALSE(server_.start({}, fail_point));
    EXPECT_EQ(server_.exit(), (Exit{1, 0}));
    EXPECT_THAT(server_.log() + server_.error(), HasSubstr("fail point: "));
  }
  ASSERT_TRUE(server_.start()) << server_.log() << server_.error();
}

TEST(StuckDiskTest, RepliesBeforeAStuckWriteArrive) {
  ServerProcess server;
  ASSERT_TRUE(server.start({"--write-timeout-ms", "3600000"}, "wal.sync:after:10=delay-3600000"))
      << server.error();
  ASSERT_EQ(server.ask({"SET", "old", "1"}), "OK");
  const std::string expected = "$1\r\n1\r\n+OK\r\n+QUEUED\r\n";
  for (int i = 0; i < 50; ++i) {
    RawConnection connection(server.port());
    ASSERT_TRUE(connection.send("GET old\r\nMULTI\r\nINCR new\r\nEXEC\r\n"));
    ASSERT_EQ(connection.read(expected.size()), expected) << "in round " << i;
  }
}

// A start makes three writes. The fourth is the first brief one, which the main thread makes
// however slow the disk is.
class StuckMainThreadTest : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(server_.start()) << server_.error();
    ASSERT_EQ(server_.ask({"SET", "old", "1"}), "OK");
    server_.stop(SIGTERM);
    ASSERT_TRUE(server_.start({"--fsync", "never", "--write-timeout-ms", "300"},
                              "wal.write:after:3=delay-3600000"))
        << server_.error();
    ASSERT_TRUE(eventually([&] { return server_.ask({"DBSIZE"}) == "1"; }));
    ASSERT_THAT(server_.ask({"SET", "new", "1"}), StartsWith("-TIMEOUT"));
    const std::string call = "/proc/" + std::to_string(server_.process().pid()) + "/syscall";
    const std::string delay = std::to_string(SYS_clock_nanosleep) + " ";
    ASSERT_TRUE(eventually([&] { return read_file(call).starts_with(delay); })) << read_file(call);
  }

  ServerProcess server_;
};

TEST_F(StuckMainThreadTest, LaterWritesTimeOutAndReadsGoOn) {
  EXPECT_THAT(server_.ask({"SET", "new", "2"}), StartsWith("-TIMEOUT"));
  EXPECT_EQ(server_.ask({"GET", "old"}), "1");
  EXPECT_EQ(server_.ask({"EVAL_RO", "return redis.call('get', 'old')", "0"}), "1");
}

TEST_F(StuckMainThreadTest, ASecondSignalEndsTheProcess) {
  server_.send_signal(SIGTERM);
  ASSERT_TRUE(server_.logs("syncing what is queued"));
  EXPECT_EQ(server_.stop(SIGTERM), Exit{.code = 1});
  ASSERT_TRUE(server_.start()) << server_.error();
  EXPECT_EQ(server_.ask({"GET", "old"}), "1");
}

TEST(StuckDiskTest, UnsyncedWritesThatStallAreAnsweredAndKept) {
  ServerProcess server;
  ASSERT_TRUE(server.start({"--fsync", "never"}, "wal.write:after:50:times:3=delay-50"))
      << server.error();
  for (int i = 1; i <= 100; ++i) ASSERT_EQ(server.ask({"INCR", "n"}), std::to_string(i));
  server.stop(SIGKILL);
  ASSERT_TRUE(server.start()) << server.error();
  EXPECT_EQ(server.ask({"GET", "n"}), "100");
}

}  // namespace
}  // namespace kvorum::integration
