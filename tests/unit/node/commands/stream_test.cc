// What golden/stream.txt cannot show: time, restarts, waiting, and where Redis 7.0 is wrong.
#include "storage/types/stream/stream.h"

#include "base/text.h"
#include "storage/types/stream/stream_change.h"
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
  void pass_ms(int64_t ms) {
    advance_ms(ms - 1);  // a tick takes the last one
    tick();
    settle();
  }
  // The number behind this name in the reply.
  int64_t number_in(std::string_view line, std::string_view name) {
    const std::string reply = say(line), label = base::concat("\n", name, "\r\n:");
    EXPECT_THAT(reply, HasSubstr(label));
    return std::stoll(reply.substr(reply.find(label) + label.size()));
  }
  void expect_kept_by_log_and_snapshot() {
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
  // As XREADGROUP with CLAIM answers it.
  static std::string claimed(int id, int64_t idle_ms, int deliveries) {
    return base::concat("*4\r\n$3\r\n", id, "-0\r\n*2\r\n$1\r\nf\r\n$1\r\nv\r\n:", idle_ms,
                        "\r\n:", deliveries, "\r\n");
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
  EXPECT_THAT(say("XINFO CONSUMERS s g"), HasSubstr("idle\r\n:100\r\n$8\r\ninactive\r\n:100\r\n"));
  EXPECT_EQ(say("XCLAIM s g d 100 1 1 IDLE 30 JUSTID"), "*1\r\n$3\r\n1-0\r\n");
  EXPECT_THAT(say("XPENDING s g - + 1"), EndsWith("d\r\n:30\r\n:1\r\n"));
}

TEST_F(StreamCommands, AConsumerThatFindsNothingIsSeenButNotActive) {
  fill(0);
  const std::string_view info = "XINFO CONSUMERS s g";
  EXPECT_EQ(say("XREADGROUP GROUP g c STREAMS s >"), "*-1\r\n");
  advance_ms(30);
  EXPECT_EQ(number_in(info, "idle"), 30);
  EXPECT_EQ(number_in(info, "inactive"), -1);
  say("XADD s 1 f v");
  say("XREADGROUP GROUP g c STREAMS s >");
  say("XADD s 2 f v");
  int64_t inactive_ms = 0;
  for (const char* line :
       {"XREADGROUP GROUP g c NOACK STREAMS s >", "XREADGROUP GROUP g c STREAMS s >",
        "XREADGROUP GROUP g c STREAMS s 0", "XREADGROUP GROUP g c STREAMS s 5",
        "XCLAIM s g c 9000 1", "XAUTOCLAIM s g c 9000 -"}) {
    advance_ms(100);
    say(line);
    EXPECT_EQ(number_in(info, "idle"), 0) << line;
    EXPECT_EQ(number_in(info, "inactive"), inactive_ms += 100) << line;
  }
  say("XCLAIM s g c 0 1");
  EXPECT_EQ(number_in(info, "inactive"), 0);
}

TEST_F(StreamCommands, AnIdleGroupMakesTenRecordsASecondHoweverItPolls) {
  fill(0);
  const auto poll = [&] {
    for (const char* name : {"a", "b", "c", "d"}) {
      say(base::concat("XREADGROUP GROUP g ", name, " STREAMS s s > 0"));
      say(base::concat("XAUTOCLAIM s g ", name, " 0 -"));
    }
  };
  poll();
  const uint64_t before = node->log().last().lsn.value();
  for (int i = 0; i < 40; ++i) {
    advance_ms(50);
    poll();
  }
  EXPECT_EQ(node->log().last().lsn.value() - before, 20u);
}

TEST_F(StreamCommands, AWaitListsItsConsumerAtOnceAndEndsWithoutARecord) {
  fill(0);
  Session& waiting = waiter("XREADGROUP GROUP g c BLOCK 500 STREAMS s >");
  EXPECT_EQ(number_in("XINFO GROUPS s", "consumers"), 1);
  const storage::Position before = node->log().last();
  pass_ms(500);
  EXPECT_EQ(take(waiting), "*-1\r\n");
  EXPECT_EQ(node->log().last(), before);
}

TEST_F(StreamCommands, ClaimTakesReleasedEntriesInTheirOrderThenTheOldestThenNewOnes) {
  fill(7);
  say("XREADGROUP GROUP g c COUNT 6 STREAMS s >");
  say("XCLAIM s g c 0 2 IDLE 200");
  say("XCLAIM s g c 0 3 6 IDLE 300");
  say("XNACK s g FAIL IDS 2 5 4");
  say("XDEL s 6");
  restart();
  const int64_t now_ms = node->clock().now_ms();
  EXPECT_THAT(say("XREADGROUP GROUP g d COUNT 1 CLAIM 100 STREAMS s >"),
              EndsWith("*1\r\n" + claimed(5, now_ms, 1)));
  EXPECT_THAT(say("XREADGROUP GROUP g d CLAIM 100 STREAMS s >"),
              EndsWith("*4\r\n" + claimed(4, now_ms, 1) + claimed(3, 300, 2) + claimed(2, 200, 2) +
                       claimed(7, 0, 0)));
}

TEST_F(StreamCommands, AWaiterClaimsAnEntryThatWasDeliveredAfterItBegan) {
  fill(0);
  Session& slow = waiter("XREADGROUP GROUP g slow BLOCK 0 STREAMS s >");
  Session& patient = waiter("XREADGROUP GROUP g patient BLOCK 0 CLAIM 900 STREAMS s >");
  Session& eager = waiter("XREADGROUP GROUP g eager BLOCK 0 CLAIM 500 STREAMS s >");
  pass_ms(200);
  say("XADD s 1 f v");
  EXPECT_THAT(take(slow), HasSubstr("1-0"));
  pass_ms(499);
  EXPECT_EQ(take(eager), "");
  pass_ms(1);
  EXPECT_THAT(take(eager), EndsWith(claimed(1, 500, 1)));
  pass_ms(899);
  EXPECT_EQ(take(patient), "");
  pass_ms(1);
  EXPECT_THAT(take(patient), EndsWith(claimed(1, 900, 2)));
}

TEST_F(StreamCommands, OneWaiterClaimsAtOnceWhatIsReleasedOrBackdated) {
  fill(1);
  say("XREADGROUP GROUP g c STREAMS s >");
  Session& first = waiter("XREADGROUP GROUP g d BLOCK 0 CLAIM 9000 STREAMS s >");
  Session& second = waiter("XREADGROUP GROUP g e BLOCK 0 CLAIM 9000 STREAMS s >");
  pass_ms(10);
  say("XNACK s g SILENT IDS 1 1");
  EXPECT_THAT(take(first), EndsWith(claimed(1, node->clock().now_ms(), 0)));
  EXPECT_EQ(take(second), "");
  say("XCLAIM s g c 0 1 IDLE 9000");
  EXPECT_THAT(take(second), EndsWith(claimed(1, 9000, 2)));
}

TEST_F(StreamCommands, AWaiterPausesAfterPassingOverManyDeletedEntries) {
  fill(2002);
  say("XREADGROUP GROUP g c STREAMS s >");
  say("XACK s g 1");
  std::string remove = "XDEL s";
  for (int i = 2; i <= 2001; ++i) remove += base::concat(" ", i);
  ASSERT_EQ(say(remove), ":2000\r\n");
  pass_ms(100);
  say("XCLAIM s g c 0 2002");
  Session& waiting = waiter("XREADGROUP GROUP g d BLOCK 0 CLAIM 10 STREAMS s >");
  pass_ms(1);  // the search, which 20 ms of pause follow
  pass_ms(15);
  EXPECT_EQ(take(waiting), "");
  pass_ms(5);
  EXPECT_THAT(take(waiting), HasSubstr("2002-0"));
}

TEST_F(StreamCommands, AnApproximateTrimFindsWhatIsAcknowledgedBetweenPendingNodes) {
  fill(1000);
  say("XREADGROUP GROUP g c STREAMS s >");
  say("XACK s g 100 200 701 1000");
  EXPECT_EQ(say("XTRIM s MAXLEN ~ 0 ACKED"), ":4\r\n");
  EXPECT_EQ(say("XLEN s"), ":996\r\n");
  EXPECT_EQ(say("XDEL s 100 200 701 1000"), ":0\r\n");
}

TEST_F(StreamCommands, AnApproximateTrimSkipsTheBacklogOfOneGroupAndGivesUpOnAMixedOne) {
  fill(10'300);
  say("XREADGROUP GROUP g c STREAMS s >");
  say("XACK s g 10300");
  EXPECT_EQ(say("XTRIM s MAXLEN ~ 0 ACKED"), ":1\r\n");
  say("XGROUP CREATE s h 0");
  say("XREADGROUP GROUP h c STREAMS s >");
  std::string odd = "XACK s g", even = "XACK s h 10299";
  for (int i = 1; i < 10'300; ++i) (i % 2 == 1 ? odd : even) += base::concat(" ", i);
  say(odd);
  say(even);
  EXPECT_EQ(say("XTRIM s MAXLEN ~ 0 ACKED"), ":0\r\n");
  EXPECT_EQ(say("XTRIM s MAXLEN ~ 0 LIMIT 0 ACKED"), ":1\r\n");
}

TEST_F(StreamCommands, AReaderOfTheLastEntryWaitsOnlyForAnEmptyStream) {
  fill(1);
  say("XDEL s 1");
  Session& reader = waiter("XREAD BLOCK 0 STREAMS s +");
  for (const char* line : {"MULTI", "XADD s 2 f v", "XADD s 3 f v", "EXEC"}) say(line);
  const std::string last = take(reader);
  EXPECT_THAT(last, HasSubstr("s\r\n*1\r\n*2\r\n$3\r\n3-0"));
  EXPECT_EQ(say("XREAD BLOCK 0 STREAMS s +"), last);
}

TEST_F(StreamCommands, AnIdempotentIdExpiresAndALaterXaddFreesIt) {
  set_option("stream-idmp-duration", "2");
  const std::string first = say("XADD s IDMP p a * f v");
  say("XADD s IDMP gone a * f v");
  set_option("stream-idmp-duration", "100");  // the stream has its own now
  advance_ms(1999);
  EXPECT_EQ(say("XADD s IDMP p a * f v"), first);
  EXPECT_EQ(number_in("XINFO STREAM s", "pids-tracked"), 2);
  advance_ms(1);
  EXPECT_EQ(number_in("XINFO STREAM s", "pids-tracked"), 0);
  EXPECT_EQ(number_in("XINFO STREAM s", "iids-tracked"), 0);
  const std::string second = say("XADD s IDMP p a * f v");
  EXPECT_NE(second, first);
  EXPECT_EQ(say("XADD s IDMP p a * f v"), second);
  EXPECT_EQ(node->keyspace().find(0, "s")->as<storage::Stream>().tokens().size(), 1u);
  advance_ms(2000);
  say("XADD s * f v");
  EXPECT_TRUE(node->keyspace().find(0, "s")->as<storage::Stream>().tokens().empty());
}

TEST_F(StreamCommands, AnOverlongIdempotentIdIsRefused) {
  const std::string name(4097, 'n');
  EXPECT_THAT(say("XADD s IDMP p " + name + " * f v"), HasSubstr("longer than 4096 bytes"));
  EXPECT_THAT(say("XADD s IDMPAUTO " + name + " * f v"), HasSubstr("longer than 4096 bytes"));
  EXPECT_EQ(say("EXISTS s"), ":0\r\n");
  const std::string longest = "XADD s IDMP " + name.substr(1) + " " + name.substr(1) + " * f v";
  const std::string id = say(longest);
  EXPECT_THAT(id, StartsWith("$"));
  EXPECT_EQ(say(longest), id);
}

TEST_F(StreamCommands, TheStateOfVersion9SurvivesRollbackDumpLogAndSnapshot) {
  fill(3);
  say("XREADGROUP GROUP g c STREAMS s >");
  say("XGROUP CREATECONSUMER s g idle");
  say("XNACK s g FATAL IDS 1 2");
  const std::string id = say("XADD s IDMPAUTO p * f v");
  const std::string state = say("XINFO STREAM s FULL");
  ASSERT_EQ(say("CLIENT ROLLBACK ON"), kOk);
  for (const char* line : {"MULTI", "XCFGSET s IDMP-MAXSIZE 1", "XADD s IDMP q a * f v",
                           "XNACK s g FAIL IDS 1 1", "XREADGROUP GROUP g idle CLAIM 0 STREAMS s >",
                           "XACKDEL s g IDS 1 3", "XTRIM s MAXLEN 0 DELREF", "INCR s"}) {
    say(line);
  }
  EXPECT_THAT(say("EXEC"), StartsWith("-"));
  EXPECT_EQ(say("XINFO STREAM s FULL"), state);
  const std::string dumped = say("DUMP s");
  const size_t begin = dumped.find('\n') + 1;
  ASSERT_EQ(run({"RESTORE", "s", "0", dumped.substr(begin, dumped.size() - begin - 2), "REPLACE"}),
            kOk);
  EXPECT_EQ(say("XINFO STREAM s FULL"), state);
  expect_kept_by_log_and_snapshot();
  EXPECT_EQ(say("XADD s IDMPAUTO p * f v"), id);
}

// Redis lost empty streams (redis#6644), and wrote a file that it could not load after XSETID had
// gone below what a group had read (redis#15489).
TEST_F(StreamCommands, AnEmptyStreamWithOddCountersSurvivesLogAndSnapshot) {
  fill(3);
  say("XREADGROUP GROUP g c STREAMS s >");
  EXPECT_EQ(say("XTRIM s MAXLEN 0"), ":3\r\n");
  EXPECT_EQ(say("XSETID s 1 ENTRIESADDED 1"), kOk);
  expect_kept_by_log_and_snapshot();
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
    EXPECT_THAT(take(consumer),
                StartsWith(command == "SET s v" ? "-WRONGTYPE" : "-NOGROUP No such key 's'"));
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
          "XNACK s \xff FAIL IDS 2 16 304 FORCE", "XREADGROUP GROUP \xff c CLAIM 0 STREAMS s >",
          "XADD s IDMP \xff c * f v", "XTRIM s MINID 480 ACKED", "XTRIM s MAXLEN ~ 3 DELREF",
          "XGROUP DELCONSUMER s \xff c", "XGROUP DESTROY s \xff", "DEL s"}) {
      EXPECT_THAT(say(line), testing::ContainsRegex("^[*$:]")) << line;
    }
  }
}

}  // namespace
}  // namespace kvorum::server
