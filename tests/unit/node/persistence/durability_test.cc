// What the node promises: no reply before its record is durable, no read of a value that may be
// undone, nothing acknowledged lost by a crash, a power cut or a full disk.
#include <gtest/gtest.h>

#include <map>
#include <random>
#include <string>

#include "server/engine/log/disk_writer.h"
#include "server/engine/persistence/persistence.h"
#include "server/engine/persistence/shut_down.h"
#include "tests/unit/node/durability_fixture.h"

namespace kvorum::server {
namespace {

using testing::HasSubstr;

TEST_F(DurabilityTest, AWriteIsAnsweredOnlyWhenItsRecordIsSynced) {
  Session& session = connect();
  execute(session, {"SET", "k", "v"});
  EXPECT_EQ(take(session), "");
  node->end_turn();
  EXPECT_EQ(take(session), "");
  const uint64_t syncs = host.disk.calls(storage::DiskOperation::kSync);
  ASSERT_TRUE(host.run_one(Lane::kWal));
  EXPECT_GT(host.disk.calls(storage::DiskOperation::kSync), syncs);
  EXPECT_EQ(take(session), "+OK\r\n");
}

TEST_F(DurabilityTest, AReadOfAnUncommittedValueWaitsForIt) {
  Session& writer = connect();
  Session& reader = connect();
  run(writer, {"SET", "old", "1"});
  execute(writer, {"SET", "new", "2"});
  execute(reader, {"GET", "new"});
  EXPECT_EQ(take(reader), "");
  settle();
  EXPECT_EQ(take(reader), "$1\r\n2\r\n");
}

TEST_F(DurabilityTest, AReadOfACommittedValueDoesNotWaitForOthersWrites) {
  Session& writer = connect();
  Session& reader = connect();
  run(writer, {"SET", "old", "1"});
  execute(writer, {"SET", "new", "2"});
  execute(reader, {"GET", "old"});
  EXPECT_EQ(take(reader), "$1\r\n1\r\n");
}

TEST_F(DurabilityTest, ANilWaitsForTheDeleteThatMadeIt) {
  Session& writer = connect();
  Session& reader = connect();
  run(writer, {"SET", "k", "1"});
  execute(writer, {"DEL", "k"});
  execute(reader, {"GET", "k"});
  EXPECT_EQ(take(reader), "");
  settle();
  EXPECT_EQ(take(reader), "$-1\r\n");
}

TEST_F(DurabilityTest, AWriteThatChangesNothingWaitsForWhatItRead) {
  Session& first = connect();
  Session& second = connect();
  execute(first, {"SETNX", "k", "1"});
  execute(second, {"SETNX", "k", "2"});
  EXPECT_EQ(take(second), "");
  settle();
  EXPECT_EQ(take(first), ":1\r\n");
  EXPECT_EQ(take(second), ":0\r\n");
}

TEST_F(DurabilityTest, AKeyspaceWideReplyWaitsForTheEndOfTheLog) {
  Session& writer = connect();
  Session& reader = connect();
  execute(writer, {"SET", "k", "1"});
  execute(reader, {"DBSIZE"});
  EXPECT_EQ(take(reader), "");
  settle();
  EXPECT_EQ(take(reader), ":1\r\n");
}

TEST_F(DurabilityTest, AMessageLeavesNoEarlierThanTheTransactionThatSentIt) {
  Session& publisher = connect();
  Session& listener = connect();
  run(listener, {"SUBSCRIBE", "c"});
  run(publisher, {"MULTI"});
  run(publisher, {"PUBLISH", "c", "k will be set"});
  run(publisher, {"SET", "k", "1"});
  run(publisher, {"PUBLISH", "c", "k is set"});
  execute(publisher, {"EXEC"});
  EXPECT_EQ(take(listener), "");
  settle();
  const std::string messages = take(listener);
  EXPECT_LT(messages.find("k will be set"), messages.find("k is set"));
  EXPECT_EQ(take(publisher), "*3\r\n:1\r\n+OK\r\n:1\r\n");
}

TEST_F(DurabilityTest, ATransactionIsOneRecord) {
  Session& session = connect();
  run(session, {"SET", "a", "1"});
  const uint64_t before = last_lsn();
  run(session, {"MULTI"});
  run(session, {"INCR", "a"});
  run(session, {"SET", "b", "x"});
  run(session, {"DEL", "b"});
  EXPECT_EQ(run(session, {"EXEC"}), "*3\r\n:2\r\n+OK\r\n:1\r\n");
  EXPECT_EQ(last_lsn(), before + 1);
}

TEST_F(DurabilityTest, ACommandThatChangesNothingMakesNoRecord) {
  run({"SET", "a", "1"});
  const uint64_t before = last_lsn();
  run({"SET", "a", "2", "NX"});
  run({"DEL", "absent"});
  run({"INCR", "a", "superfluous"});
  EXPECT_EQ(last_lsn(), before);
}

TEST_F(DurabilityTest, AReadOfAnExpiredKeyWaitsForTheRecordThatDeletesIt) {
  run({"SET", "k", "v", "PX", "100"});
  const uint64_t before = last_lsn();
  advance_ms(200);
  Session& reader = connect();
  execute(reader, {"GET", "k"});
  EXPECT_EQ(last_lsn(), before + 1);
  EXPECT_EQ(take(reader), "");
  settle();
  EXPECT_EQ(take(reader), "$-1\r\n");
  host.wall_now_us -= 10'000'000;  // the clock steps back: the key stays deleted
  EXPECT_EQ(run(reader, {"EXISTS", "k"}), ":0\r\n");
}

TEST_F(DurabilityTest, KeysExpireWithoutBeingRead) {
  run({"SET", "k", "v", "PX", "100"});
  advance_ms(200);
  node->tick();
  settle();
  EXPECT_EQ(node->keyspace().size(0), 0u);
}

TEST_F(DurabilityTest, EverythingAcknowledgedIsThereAfterTheProcessDied) {
  run({"SET", "a", "1"});
  run({"APPEND", "a", "23"});
  run({"SELECT", "3"});
  run({"SET", "b", "x", "PX", "100000"});
  run({"RENAME", "b", "c"});
  const storage::Digest digest = node->keyspace().digest();
  restart();
  EXPECT_EQ(node->keyspace().digest(), digest);
  EXPECT_EQ(run({"GET", "a"}), "$3\r\n123\r\n");
  EXPECT_EQ(node->keyspace().size(3), 1u);
}

TEST_F(DurabilityTest, EverythingAcknowledgedIsThereAfterPowerCuts) {
  std::mt19937_64 random(7);
  std::map<std::string, std::string> acknowledged;
  for (int round = 0; round < 60; ++round) {
    Session& session = connect();
    for (int i = 0; i < 20; ++i) {
      const std::string key = "k" + std::to_string(random() % 30);
      const std::string value = std::to_string(random());
      if (run(session, {"SET", key, value}) == "+OK\r\n") acknowledged[key] = value;
      if (random() % 17 == 0) {
        node->persistence().start_snapshot().IgnoreError();
        node->tick();
      }
    }
    // Writes that were sent and not acknowledged may be there or not.
    execute(session, {"SET", "unacknowledged", "x"});
    node->end_turn();
    host.disk.power_cut(random);
    restart();
    for (const auto& [key, value] : acknowledged) {
      const storage::Entry* entry = node->keyspace().find(0, key);
      ASSERT_NE(entry, nullptr) << key << " in round " << round;
      ASSERT_EQ(entry->string(), value) << key << " in round " << round;
    }
  }
}

TEST_F(DurabilityTest, AFullDiskUndoesUnwrittenRecordsAndReportsIt) {
  Session& session = connect();
  run(session, {"SET", "k", "kept"});
  const storage::Digest digest = node->keyspace().digest();
  make_space_for(0);
  execute(session, {"SET", "k", too_much()});
  execute(session, {"GET", "k"});
  settle();
  const std::string replies = take(session);
  EXPECT_THAT(replies, testing::StartsWith("-MISCONF "));
  EXPECT_THAT(replies, HasSubstr("\r\n-TRYAGAIN "));
  EXPECT_EQ(node->keyspace().digest(), digest);
}

TEST_F(DurabilityTest, AFullDiskRefusesOnlyWritesUntilThereIsRoom) {
  Session& session = connect();
  run(session, {"SET", "k", "kept"});
  make_space_for(0);
  run(session, {"SET", "k", too_much()});
  EXPECT_EQ(run(session, {"GET", "k"}), "$4\r\nkept\r\n");
  EXPECT_THAT(run(session, {"SET", "k", "small"}), testing::StartsWith("-MISCONF "));
  make_space_for(1 << 20);
  probe();
  EXPECT_EQ(run(session, {"SET", "k", "new"}), "+OK\r\n");
  restart();
  EXPECT_EQ(run({"GET", "k"}), "$3\r\nnew\r\n");
}

TEST_F(DurabilityTest, KeysThatExpiredOnAFullDiskStayExpiredIfTheClockGoesBack) {
  run({"SET", "k", "v", "PX", "1000"});
  make_space_for(0);
  run({"SET", "other", too_much()});
  advance_ms(1500);
  EXPECT_EQ(run({"GET", "k"}), "$-1\r\n");
  host.wall_now_us -= 3'600'000'000;
  EXPECT_EQ(run({"GET", "k"}), "$-1\r\n");
  EXPECT_EQ(run({"KEYS", "*"}), "*0\r\n");
}

TEST_F(DurabilityTest, AKeyExpiresOnTimeThoughTheClockIsBehindTheLog) {
  run({"SET", "first", "v"});
  host.wall_now_us -= 3'600'000'000;
  for (const bool restarted : {false, true}) {
    if (restarted) restart();
    EXPECT_EQ(run({"SET", "k", "v", "PX", "1000"}), "+OK\r\n");
    EXPECT_EQ(run({"GET", "k"}), "$1\r\nv\r\n");
    EXPECT_EQ(run({"PTTL", "k"}), ":1000\r\n");
    advance_ms(1000);
    EXPECT_EQ(run({"GET", "k"}), "$-1\r\n");
    run({"SET", "k", "v"});
    EXPECT_EQ(run({"EXPIRE", "k", "1"}), ":1\r\n");
    EXPECT_EQ(run({"GETEX", "k", "EX", "1"}), "$1\r\nv\r\n");
    EXPECT_EQ(run({"EXISTS", "k"}), ":1\r\n");
  }
}

TEST_F(DurabilityTest, AFullDiskIsTriedOnceASecondOnly) {
  make_space_for(0);
  run({"SET", "k", too_much()});
  const uint64_t writes = host.disk.calls(storage::DiskOperation::kWrite);
  for (int i = 0; i < 100; ++i) {
    advance_ms(10);
    node->tick();
    settle();
  }
  EXPECT_LE(host.disk.calls(storage::DiskOperation::kWrite), writes + 4);
}

TEST_F(DurabilityTest, ANodeWithAFullDiskCanBeStopped) {
  make_space_for(0);
  run({"SET", "k", too_much()});
  node->shut_down().begin(false, false);
  EXPECT_EQ(host.exit_code, 0);
}

TEST_F(DurabilityTest, WaitaofAnswersWhenTheWriteIsSyncedWhateverThePolicy) {
  set_option("fsync", "never");
  Session& session = connect();
  EXPECT_EQ(run(session, {"SET", "k", "v"}), "+OK\r\n");
  const uint64_t syncs = host.disk.calls(storage::DiskOperation::kSync);
  execute(session, {"WAITAOF", "1", "0", "0"});
  EXPECT_EQ(take(session), "");
  settle();
  node->tick();
  EXPECT_EQ(take(session), "*2\r\n:1\r\n:0\r\n");
  EXPECT_GT(host.disk.calls(storage::DiskOperation::kSync), syncs);
}

TEST_F(DurabilityTest, APushOfAnUndoneRecordIsNeverSent) {
  Session& listener = connect();
  Session& writer = connect();
  set_option("notify-keyspace-events", "KEA");
  run(listener, {"PSUBSCRIBE", "*"});
  make_space_for(0);
  run(writer, {"SET", "k", too_much()});
  EXPECT_EQ(take(listener), "");
}

TEST_F(DurabilityTest, AfterAFailedSyncTheProcessEndsAndNothingIsAnswered) {
  Session& session = connect();
  host.disk.set_fault([](storage::DiskOperation operation, const std::string&) {
    return operation == storage::DiskOperation::kSync ? absl::DataLossError("EIO")
                                                      : absl::OkStatus();
  });
  execute(session, {"SET", "k", "v"});
  node->end_turn();
  host.run_one(Lane::kWal);
  EXPECT_EQ(host.exit_code, 1);
  EXPECT_EQ(take(session), "");
  // Whatever comes, the node neither writes nor syncs again.
  const uint64_t writes = host.disk.calls(storage::DiskOperation::kWrite);
  execute(session, {"SET", "k", "w"});
  node->tick();
  settle();
  EXPECT_EQ(host.disk.calls(storage::DiskOperation::kWrite), writes);
  EXPECT_EQ(take(session), "");
}

// With everysec, a sync has been handed to its thread and has not run.
class PendingSync : public DurabilityTest {
 protected:
  PendingSync() {
    set_option("fsync", "everysec");
    run({"SET", "k", "v"});
    advance_ms(1000);
    node->tick();
    run_writes();
  }
  void run_writes() {
    node->end_turn();
    while (host.run_one(Lane::kWal)) node->end_turn();
  }
  std::string info() {
    Session& session = connect();
    execute(session, {"INFO", "persistence"});
    return take(session);
  }
};

TEST_F(PendingSync, InfoShowsItAndDoesNotCountWrites) {
  EXPECT_THAT(info(), HasSubstr("aof_pending_bio_fsync:1\r"));
  settle();
  EXPECT_THAT(info(), HasSubstr("aof_pending_bio_fsync:0\r"));
  execute(connect(), {"SET", "k", "w"});
  node->end_turn();
  ASSERT_NE(node->log().disk().write_started_us(), 0);
  EXPECT_THAT(info(), HasSubstr("aof_pending_bio_fsync:0\r"));
}

TEST_F(PendingSync, WritesAreAnsweredMeanwhileAndTheDiskCountsAsBusy) {
  const int64_t started_us = host.monotonic_now_us;
  EXPECT_EQ(node->log().disk().busy_since_us(), started_us);
  advance_ms(100);
  Session& session = connect();
  execute(session, {"SET", "k", "w"});
  node->end_turn();
  EXPECT_EQ(node->log().disk().write_started_us(), host.monotonic_now_us);
  EXPECT_EQ(node->log().disk().busy_since_us(), started_us);
  run_writes();
  EXPECT_EQ(take(session), kOk);
  EXPECT_EQ(node->log().disk().busy_since_us(), started_us);
  ASSERT_TRUE(host.run_one(Lane::kSync));
  run_writes();
  EXPECT_EQ(node->log().disk().busy_since_us(), 0);
}

TEST_F(PendingSync, ItsFailureEndsTheProcessWithoutAnotherCommand) {
  host.disk.set_fault(
      [](storage::DiskOperation, const std::string&) { return absl::DataLossError("EIO"); });
  ASSERT_TRUE(host.run_one(Lane::kSync));
  host.disk.set_fault(nullptr);
  ASSERT_TRUE(host.run_one(Lane::kWal));
  EXPECT_EQ(host.exit_code, 1);
}

TEST_F(DurabilityTest, AReadAfterAnUncommittedSwapWaitsForIt) {
  run({"SET", "k", "zero"});
  run({"SELECT", "1"});
  run({"SET", "k", "one"});
  Session& other = connect();
  execute(*client, {"SWAPDB", "0", "1"});
  execute(other, {"GET", "k"});
  EXPECT_EQ(take(other), "");
  settle();
  EXPECT_EQ(take(other), "$3\r\none\r\n");
}

TEST_F(DurabilityTest, AKeyspaceWideReplyInsideATransactionWaitsToo) {
  Session& writer = connect();
  Session& reader = connect();
  run(reader, {"MULTI"});
  run(reader, {"DBSIZE"});
  execute(writer, {"SET", "k", "1"});
  execute(reader, {"EXEC"});
  EXPECT_EQ(take(reader), "");
  settle();
  EXPECT_EQ(take(reader), "*1\r\n:1\r\n");
}

TEST_F(DurabilityTest, AMessageAfterAnUndoneWriteIsSentAtOnce) {
  Session& publisher = connect();
  Session& listener = connect();
  run(listener, {"SUBSCRIBE", "c"});
  make_space_for(0);
  run(publisher, {"SET", "k", too_much()});
  execute(publisher, {"PUBLISH", "c", "hello"});
  EXPECT_THAT(take(listener), HasSubstr("hello"));
}

TEST_F(DurabilityTest, ReplyModesHoldForCommandsThatWait) {
  Session& session = connect();
  run(session, {"CLIENT", "REPLY", "SKIP"});
  execute(session, {"WAIT", "1", "50"});
  advance_ms(60);
  node->tick();
  EXPECT_EQ(take(session), "");
  EXPECT_EQ(run(session, {"PING"}), "+PONG\r\n");
}

TEST_F(DurabilityTest, WatchingWhileLoadingIsHarmless) {
  for (int i = 0; i < 100; ++i) run({"SET", "k" + std::to_string(i), "v", "PX", "1000"});
  node.reset();
  host.drop_jobs();
  node = std::make_unique<Node>(options, host, whole_node());
  ASSERT_TRUE(node->start().ok());
  while (node->keyspace().size(0) == 0) ASSERT_TRUE(host.run_one(Lane::kBackground));
  ASSERT_FALSE(node->loaded());
  advance_ms(2000);
  Session& session = connect();
  execute(session, {"WATCH", "k1"});
  EXPECT_EQ(take(session), "+OK\r\n");
}

TEST_F(DurabilityTest, RepliesToAnUnauthenticatedClientAreBounded) {
  set_option("requirepass", "secret");
  Session& session = connect();
  for (int i = 0; i < 10'000 && !session.closing(); ++i) execute(session, {"PING"});
  EXPECT_EQ(session.state(), SessionState::kClosed);
  EXPECT_LT(session.output.size(), 70'000u);
}

TEST_F(DurabilityTest, ATransactionHasALimit) {
  Session& session = connect();
  run(session, {"MULTI"});
  const std::string large(100 << 20, 'x');
  std::string reply;
  for (int i = 0; i < 11; ++i) reply = run(session, {"SET", "k", large});
  EXPECT_EQ(reply, "-ERR the transaction is larger than 1 GiB\r\n");
  EXPECT_TRUE(session.multi.queued.empty());
  EXPECT_THAT(run(session, {"EXEC"}), testing::StartsWith("-EXECABORT "));
}

TEST_F(DurabilityTest, ATransactionHasNoMoreFieldsThanAMessageToTheLeader) {
  Session& session = connect();
  run(session, {"MULTI"});
  session.multi.fields = kMaxTransactionFields - 3;
  EXPECT_EQ(run(session, {"GET", "k"}), "+QUEUED\r\n");
  EXPECT_THAT(run(session, {"GET", "k"}), HasSubstr("more than 16 million"));
  EXPECT_THAT(run(session, {"EXEC"}), testing::StartsWith("-EXECABORT "));
  run(session, {"MULTI"});
  EXPECT_EQ(run(session, {"GET", "k"}), "+QUEUED\r\n");
}

TEST_F(DurabilityTest, ACleanStopSyncsWhatIsQueuedAndExitsWithZero) {
  set_option("fsync", "never");
  Session& session = connect();
  execute(session, {"SET", "k", "v"});
  node->shut_down().begin(false, false);
  for (int i = 0; i < 10 && host.exit_code < 0; ++i) {
    settle();
    node->tick();
  }
  EXPECT_EQ(host.exit_code, 0);
  EXPECT_EQ(take(session), "+OK\r\n");
  std::mt19937_64 random(1);
  host.disk.power_cut(random);
  restart();
  EXPECT_EQ(run({"GET", "k"}), "$1\r\nv\r\n");
}

TEST_F(DurabilityTest, WritesWaitWhileTooMuchIsUncommitted) {
  set_option("max-uncommitted-bytes", "1mb");
  Session& session = connect();
  EXPECT_EQ(execute(session, {"SET", "k", std::string(2'000'000, 'x')}), Execution::kDone);
  EXPECT_EQ(execute(session, {"SET", "k", "y"}), Execution::kComeAgain);
  EXPECT_EQ(session.state(), SessionState::kPostponed);
  settle();
  EXPECT_TRUE(session.open());
  EXPECT_EQ(execute(session, {"SET", "k", "y"}), Execution::kDone);
}

TEST_F(DurabilityTest, ALoneNodeWhoseLogHasVanishedRefusesToStart) {
  run({"SET", "k", "v"});
  node.reset();
  host.drop_jobs();
  const auto names = host.disk.list("./data");
  for (const std::string& name : *names) {
    if (name.starts_with("segment-")) {
      ASSERT_TRUE(host.disk.remove("./data/" + name).ok());
    }
  }
  node = std::make_unique<Node>(options, host, whole_node());
  ASSERT_TRUE(node->start().ok());
  settle();
  EXPECT_FALSE(node->loaded());
  EXPECT_EQ(host.exit_code, 1);
  EXPECT_THAT(host.log_lines,
              testing::Contains(HasSubstr("./data was used before and holds no log")));
}

TEST_F(DurabilityTest, AnEmptyFirstSegmentIsNotTakenForALostLog) {
  node.reset();
  host.drop_jobs();
  const std::string segment = "./data/segment-0000000001.wal";
  ASSERT_TRUE(host.disk.remove(segment).ok());
  ASSERT_TRUE(host.disk.open(segment, storage::OpenMode::kCreate).ok());
  // The first start has crashed before it could mark the segment.
  const std::string mark = host.disk.list("./data")->front();
  ASSERT_TRUE(mark.starts_with("end-") && host.disk.remove("./data/" + mark).ok());
  open();
  EXPECT_EQ(run({"SET", "k", "v"}), "+OK\r\n");
}

TEST_F(DurabilityTest, StampsNeverGoBackThoughTheClockDoes) {
  run({"SET", "a", "1"});
  const storage::Stamp first = node->keyspace().find(0, "a")->stamp();
  host.wall_now_us -= 3'600'000'000;
  run({"SET", "a", "2"});
  const storage::Stamp second = node->keyspace().find(0, "a")->stamp();
  EXPECT_GT(second, first);
  restart();
  run({"SET", "a", "3"});
  EXPECT_GT(node->keyspace().find(0, "a")->stamp(), second);
}

}  // namespace
}  // namespace kvorum::server
