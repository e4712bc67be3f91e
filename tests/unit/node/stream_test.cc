// What golden/stream.txt cannot show: time, restarts, waiting, and where Redis 7.0 is wrong.
#include "base/text.h"
#include "storage/values/stream_change.h"
#include "tests/support/collection_model.h"
#include "tests/support/random.h"
#include "tests/unit/node/node_fixture.h"

namespace kvorum::server {
namespace {

using testing::EndsWith;
using testing::HasSubstr;
using testing::StartsWith;

class StreamCommands : public NodeFixture {
 protected:
  static std::vector<std::string> words(std::string_view line) {
    const auto pieces = base::split(line, " ");
    return {pieces.begin(), pieces.end()};
  }
  std::string say(std::string_view line) { return run(words(line)); }
  // Entries 1 to `entries` in s, and a group g before them.
  void fill(int entries) {
    ASSERT_EQ(say("XGROUP CREATE s g 0 MKSTREAM"), kOk);
    for (int i = 1; i <= entries; ++i) say(base::concat("XADD s ", i, " f v"));
  }
  Session& waiter(std::string_view line) {
    Session& session = connect();
    EXPECT_EQ(run(session, words(line)), "");
    return session;
  }
};

TEST_F(StreamCommands, IdsRiseAndIdleTimesStayPositiveWhenTheClockGoesBack) {
  fill(0);
  const std::string ms = std::to_string(node->clock().now_ms());
  EXPECT_THAT(say("XADD s * f v"), HasSubstr(ms + "-0"));
  say("XREADGROUP GROUP g c STREAMS s >");
  host.wall_now_us -= 60'000'000;
  EXPECT_THAT(say("XADD s * f v"), HasSubstr(ms + "-1"));
  EXPECT_THAT(say("XPENDING s g - + 1"), EndsWith(":0\r\n:1\r\n"));
}

TEST_F(StreamCommands, OverlongNamesAreRefusedWithNothingDone) {
  fill(1);
  const std::string name(4097, 'n');
  const auto digest = node->keyspace().digest();
  EXPECT_THAT(say("XGROUP CREATE new " + name + " 0 MKSTREAM"), StartsWith("-ERR the name"));
  EXPECT_THAT(say("XREADGROUP GROUP g " + name + " STREAMS s >"), StartsWith("-ERR the name"));
  EXPECT_EQ(node->keyspace().digest(), digest);
  EXPECT_EQ(say("XGROUP CREATECONSUMER s g " + name.substr(1)), ":1\r\n");
}

TEST_F(StreamCommands, AnEntryIsClaimedOnlyAfterItsIdleTime) {
  fill(1);
  say("XREADGROUP GROUP g c STREAMS s >");
  advance_ms(99);
  EXPECT_EQ(say("XCLAIM s g d 100 1 JUSTID"), "*0\r\n");
  EXPECT_EQ(say("XPENDING s g IDLE 100 - + 1"), "*0\r\n");
  advance_ms(1);
  EXPECT_THAT(say("XINFO CONSUMERS s g"), EndsWith("idle\r\n:100\r\n"));
  EXPECT_EQ(say("XCLAIM s g d 100 1 1 IDLE 30 JUSTID"), "*1\r\n$3\r\n1-0\r\n");
  EXPECT_THAT(say("XPENDING s g - + 1"), EndsWith("d\r\n:30\r\n:1\r\n"));
}

TEST_F(StreamCommands, IdleConsumersMakeNoRecords) {
  fill(0);
  const storage::Position before = node->log().last();
  EXPECT_EQ(say("XREADGROUP GROUP g c STREAMS s >"), "*-1\r\n");
  say("XAUTOCLAIM s g c 0 -");
  Session& waiting = waiter("XREADGROUP GROUP g c BLOCK 1 STREAMS s >");
  tick();
  EXPECT_EQ(take(waiting), "*-1\r\n");
  EXPECT_EQ(node->log().last(), before);
}

// Redis lost empty streams (redis#6644), and wrote a file that it could not load after XSETID had
// gone below what a group had read (redis#15489).
TEST_F(StreamCommands, AnEmptyStreamWithOddCountersSurvivesLogAndSnapshot) {
  fill(3);
  say("XREADGROUP GROUP g c STREAMS s >");
  EXPECT_EQ(say("XTRIM s MAXLEN 0"), ":3\r\n");
  EXPECT_EQ(say("XSETID s 1 ENTRIESADDED 1"), kOk);
  const std::string state = say("XINFO STREAM s FULL");
  const storage::Digest digest = node->keyspace().digest();
  restart();
  EXPECT_EQ(say("XINFO STREAM s FULL"), state);
  std::string saved = say("SAVE");
  for (int i = 0; i < 1000 && saved.empty(); ++i, saved = take(*client)) {
    tick();
    settle();
  }
  ASSERT_EQ(saved, kOk);
  restart();
  EXPECT_EQ(say("XINFO STREAM s FULL"), state);
  EXPECT_EQ(node->keyspace().digest(), digest);
}

// redis#13957
TEST_F(StreamCommands, TrimmedEntriesAreNoLag) {
  fill(5);
  say("XREADGROUP GROUP g c COUNT 1 STREAMS s >");
  say("XTRIM s MAXLEN 2");
  EXPECT_THAT(say("XINFO GROUPS s"), EndsWith("lag\r\n:2\r\n"));
  say("XREADGROUP GROUP g c COUNT 1 STREAMS s >");
  EXPECT_THAT(say("XINFO GROUPS s"), EndsWith(":4\r\n$3\r\nlag\r\n:1\r\n"));
  say("XTRIM s MAXLEN 0");
  EXPECT_THAT(say("XINFO GROUPS s"), EndsWith("lag\r\n:0\r\n"));
}

// redis#13338
TEST_F(StreamCommands, DeletedEntriesAreNoLag) {
  fill(3);
  say("XREADGROUP GROUP g c COUNT 1 STREAMS s >");
  say("XDEL s 2");
  EXPECT_THAT(say("XINFO GROUPS s"), EndsWith("lag\r\n$-1\r\n"));
  say("XREADGROUP GROUP g c STREAMS s >");
  EXPECT_THAT(say("XINFO GROUPS s"), EndsWith(":3\r\n$3\r\nlag\r\n:0\r\n"));
}

// redis#10227
TEST_F(StreamCommands, ClaimingADeletedEntryEndsItsPendingForGood) {
  fill(2);
  say("XREADGROUP GROUP g c STREAMS s >");
  say("XDEL s 1 2");
  EXPECT_EQ(say("XCLAIM s g d 0 1"), "*0\r\n");
  EXPECT_EQ(say("XAUTOCLAIM s g d 0 -"), "*3\r\n$3\r\n0-0\r\n*0\r\n*1\r\n$3\r\n2-0\r\n");
  restart();
  EXPECT_EQ(say("XPENDING s g - + 9"), "*0\r\n");
}

// redis#6887
TEST_F(StreamCommands, AWaitingConsumerIsToldWhenItsStreamOrGroupGoes) {
  for (const std::string_view command :
       {"DEL s", "SET s v", "RENAME s t", "MOVE s 1", "SWAPDB 0 1", "FLUSHDB", "FLUSHALL",
        "PEXPIRE s 1", "XGROUP DESTROY s g"}) {
    SCOPED_TRACE(command);
    fill(0);
    Session& reader = waiter("XREAD BLOCK 0 STREAMS s $");
    Session& consumer = waiter("XREADGROUP GROUP g c BLOCK 0 STREAMS s >");
    say(command);
    tick();
    settle();
    EXPECT_THAT(take(consumer), StartsWith(command[0] == 'X' ? "-NOGROUP the" : "-UNBLOCKED the"));
    EXPECT_EQ(take(reader), "");
    say("FLUSHALL");
  }
}

TEST_F(StreamCommands, AnEntryGoesToEveryReaderAndTheFirstConsumerOnceItIsDurable) {
  fill(0);
  Session& first = waiter("XREADGROUP GROUP g first BLOCK 0 STREAMS s >");
  Session& second = waiter("XREADGROUP GROUP g second BLOCK 0 STREAMS s >");
  Session& reader = waiter("XREAD BLOCK 0 STREAMS other s $ $");
  say("SET other string");
  execute(*client, words("XADD s 1 f v"));
  EXPECT_EQ(take(first) + take(reader), "");
  settle();
  EXPECT_THAT(take(first), HasSubstr("1-0"));
  EXPECT_THAT(take(reader), HasSubstr("1-0"));
  EXPECT_EQ(take(second), "");
  say("XADD s 2 f v");
  EXPECT_THAT(take(second), HasSubstr("2-0"));
  EXPECT_THAT(say("INFO commandstats"), HasSubstr("cmdstat_xreadgroup:calls=2,"));
}

TEST_F(StreamCommands, WhatIsTooLongForARecordOrAReplyDeliversNothing) {
  fill(3);
  const std::string long_word(300'000, 'x');
  say("XADD s 4 f " + long_word);
  for (int i = 5; i < 300; ++i) say(base::concat("XADD s ", i, " f v"));
  set_option("max-record-bytes", "1mb");
  set_option("max-reply-bytes", "1mb");
  const storage::Digest digest = node->keyspace().digest();
  EXPECT_THAT(say("XREADGROUP GROUP g " + std::string(4000, 'c') + " COUNT 99 STREAMS s s s > > >"),
              HasSubstr("max-record-bytes"));
  for (const char* line :
       {"XREAD STREAMS s s s s s s 0 0 0 0 0 0", "XCLAIM s g c 0 4 4 4 4 4 4 FORCE",
        "XREADGROUP GROUP g c STREAMS s s s s s s > 0 0 0 0 0"}) {
    EXPECT_THAT(say(line).substr(0, 100), HasSubstr("max-reply-bytes")) << line;
  }
  EXPECT_EQ(node->keyspace().digest(), digest);
}

// As a forged log or snapshot could have them.
TEST_F(StreamCommands, RowsThatContradictEachOtherBreakNoCommand) {
  simulation::Random random{3};
  for (int round = 0; round < 20; ++round) {
    std::string change;
    for (int i = 0; i < 20; ++i) {
      change += storage::random_change(storage::ValueType::kStream, 0,
                                       [&](uint64_t n) { return random.below(n); });
    }
    storage::append_put_step(storage::StreamGroup{"\xff"}, change);
    storage::append_put_step(storage::StreamHead{{300, 0}, {}, 1, {{random.below(600), 0}, {}, 1}},
                             change);
    storage::Inverse inverse;
    node->keys().keyspace().apply({.kind = storage::EffectKind::kChange,
                                   .type = storage::ValueType::kStream,
                                   .key = "s",
                                   .value = change},
                                  {}, inverse);
    for (const char* line :
         {"XINFO STREAM s FULL", "XPENDING s \xff", "XADD s MAXLEN ~ 30 304 f v",
          "XDEL s 0 16 32 304 320 624", "XREADGROUP GROUP \xff c STREAMS s s > 0",
          "XAUTOCLAIM s \xff cc 0 -", "XREVRANGE s + -", "XTRIM s MINID 400",
          "XGROUP DELCONSUMER s \xff c", "XGROUP DESTROY s \xff", "DEL s"}) {
      EXPECT_THAT(say(line), testing::ContainsRegex("^[*$:]")) << line;
    }
  }
}

}  // namespace
}  // namespace kvorum::server
