// Episodes that the checker must accept, and ones that it must reject for the right reason.
#include "tests/simulation/applications/episode_checker.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "tests/simulation/applications/episode_faults.h"

namespace kvorum::simulation::applications {
namespace {

using End = ConnectionHistory::End;

// Each test writes an episode down. Times are those at which a call was sent and answered.
class EpisodeCheckerTest : public testing::Test {
 protected:
  Call& call(size_t connection, int64_t from, int64_t to, Words words, std::string reply) {
    return episode_.calls.emplace_back(Call{
        .request = {connection, {std::move(words)}},
        .sent_us = from,
        .answered_us = to,
        .outcome = to == kNeverUs ? Call::Outcome::kUnknown : Call::Outcome::kAnswered,
        .reply = std::move(reply),
        .pushes_before = episode_.connections[connection].pushes.size(),
    });
  }
  void exec(size_t connection, int64_t from, int64_t to, std::vector<Words> commands,
            std::string reply) {
    call(connection, from, to, {}, std::move(reply)).request = {connection, std::move(commands),
                                                                true};
  }
  void push(size_t connection, int64_t at, std::string text, std::string channel = "c") {
    episode_.connections[connection].pushes.push_back({std::move(channel), std::move(text), at});
  }
  void end(size_t connection, End how) { episode_.connections[connection].end = how; }
  void refuse(size_t connection, int64_t from, int64_t to, Words words, std::string error) {
    call(connection, from, to, std::move(words), std::move(error)).outcome =
        Call::Outcome::kRefused;
  }
  void subscribe(size_t connection, int64_t from, int64_t to) {
    call(connection, from, to, {"SUBSCRIBE", "c"}, "[subscribe c 1]");
  }
  // Moves the connection to a node that is loading or cut off. The others are at node 0.
  void absent(size_t connection, int64_t from, int64_t to) {
    episode_.connections[connection].node = 1;
    episode_.absences.assign(1, Absence{1, from, to});
  }
  void restarted(size_t connection) { episode_.connections[connection].node_restarted = true; }
  Call& last() { return episode_.calls.back(); }

  void expect_accepted(const Rules& ignored = {}) {
    const Finding finding = check_episode(episode_, ignored);
    EXPECT_EQ(finding.violation, "") << describe(episode_, 0);
    EXPECT_FALSE(finding.undecided);
  }
  void expect_rejected(const std::string& reason, const Rules& ignored = {}) {
    const std::string violation = check_episode(episode_, ignored).violation;
    EXPECT_TRUE(violation.starts_with(reason)) << violation << describe(episode_, 0);
  }

 private:
  Episode episode_{.connections = std::vector<ConnectionHistory>(4), .calls = {}};
};

TEST_F(EpisodeCheckerTest, ReadMayMissAWriteOnlyWhileTheyOverlap) {
  call(0, 0, 10, {"SET", "k", "1"}, "OK");
  call(1, 5, 20, {"GET", "k"}, "nil");
  expect_accepted();
  last().sent_us = 11;
  expect_rejected("no order");
}

TEST_F(EpisodeCheckerTest, PipelineRunsInOrder) {
  call(0, 0, 10, {"INCR", "k"}, "1");
  call(0, 0, 10, {"EXISTS", "k"}, "0");
  expect_rejected("no order");
}

TEST_F(EpisodeCheckerTest, UnknownWriteMayHappenLateOrNeverAndRefusedOneNever) {
  call(1, 5, 6, {"GET", "k"}, "nil");
  call(0, 0, kNeverUs, {"INCR", "k"}, "");
  expect_accepted();
  call(1, 7, 8, {"GET", "k"}, "1");
  expect_accepted();
  call(2, 9, 10, {"INCR", "k"}, "-TRYAGAIN").outcome = Call::Outcome::kRefused;
  call(1, 11, 12, {"GET", "k"}, "2");
  expect_rejected("no order");
}

TEST_F(EpisodeCheckerTest, ExecFailsIfAWriteCameBetweenWatchAndExec) {
  call(0, 0, 50, {"SET", "k", "1"}, "OK");
  call(1, 10, 11, {"WATCH", "k"}, "OK");
  call(2, 12, 13, {"GET", "k"}, "nil");
  exec(1, 60, 70, {{"SET", "k", "1"}}, "nil");
  expect_accepted();
  last().reply = "[OK]";
  expect_rejected("EXEC runs");
}

TEST_F(EpisodeCheckerTest, ExecRunsIfNoWatchedKeyWasTouched) {
  call(0, 0, 1, {"WATCH", "k"}, "OK");
  call(1, 2, 3, {"DEL", "k"}, "0");
  exec(0, 4, 5, {{"INCR", "k"}, {"GET", "k"}}, "[1 1]");
  expect_accepted();
  last().reply = "nil";
  expect_rejected("EXEC answers nil");
}

TEST_F(EpisodeCheckerTest, LoserOfAWatchSeesTheWinnersValue) {
  call(0, 0, 1, {"WATCH", "k"}, "OK");
  call(1, 2, 50, {"SET", "k", "7"}, "OK");
  exec(0, 4, 5, {{"SET", "k", "1"}}, "nil");
  call(0, 6, 7, {"GET", "k"}, "7");
  expect_accepted();
  last().reply = "nil";
  expect_rejected("EXEC answers nil");
}

TEST_F(EpisodeCheckerTest, WaiterGetsTheValueOrTheMessage) {
  exec(0, 0, 50, {{"SET", "k", "1"}, {"PUBLISH", "c", "m"}}, "[OK 0]");
  call(1, 10, 11, {"SUBSCRIBE", "c"}, "[subscribe c 1]");
  call(2, 12, 13, {"GET", "k"}, "nil");
  expect_rejected("a message is missing");
  push(1, 90, "m");
  expect_accepted();
}

TEST_F(EpisodeCheckerTest, MessageArrivesBeforeTheConfirmationOfUnsubscribe) {
  call(0, 0, 1, {"SUBSCRIBE", "c"}, "[subscribe c 1]");
  call(1, 2, 3, {"PUBLISH", "c", "m"}, "1");
  push(0, 5, "m");
  call(0, 4, 5, {"UNSUBSCRIBE", "c"}, "[unsubscribe c 0]");
  expect_accepted();
  last().pushes_before = 0;
  expect_rejected("a message is missing");
}

TEST_F(EpisodeCheckerTest, SubscribersGetMessagesInOneOrderAndOnce) {
  call(0, 0, 1, {"SUBSCRIBE", "c"}, "[subscribe c 1]");
  call(1, 0, 1, {"SUBSCRIBE", "c"}, "[subscribe c 1]");
  call(2, 2, 9, {"PUBLISH", "c", "x"}, "2");
  call(3, 2, 9, {"PUBLISH", "c", "y"}, "2");
  push(0, 5, "x");
  push(0, 6, "y");
  push(1, 5, "y");
  push(1, 6, "x");
  expect_rejected("messages arrive out of order");
  expect_accepted({Rule::kMessageOrder});
  call(2, 10, 11, {"PUBLISH", "c", "z"}, "2");
  push(0, 11, "z");
  expect_rejected("PUBLISH counts", {Rule::kMessageOrder});
  expect_rejected("a message is missing", {Rule::kMessageOrder, Rule::kPublishCount});
  expect_accepted({Rule::kMessages, Rule::kPublishCount});
  push(1, 12, "x");
  expect_rejected("a message arrives twice", {Rule::kMessages, Rule::kPublishCount});
}

TEST_F(EpisodeCheckerTest, EventOfAnEarlierWriteIsNotDelivered) {
  call(0, 0, 1, {"SET", "k", "1"}, "OK");
  call(1, 2, 3, {"SUBSCRIBE", "__keyspace@0__:k"}, "[subscribe __keyspace@0__:k 1]");
  expect_accepted();
  push(1, 4, "set", "__keyspace@0__:k");
  expect_rejected("a keyspace event");
}

TEST_F(EpisodeCheckerTest, ReadAfterAnEventSeesItsWrite) {
  call(1, 0, 1, {"SUBSCRIBE", "__keyspace@0__:k"}, "[subscribe __keyspace@0__:k 1]");
  call(0, 2, 50, {"SET", "k", "1"}, "OK");
  push(1, 10, "set", "__keyspace@0__:k");
  call(2, 9, 12, {"GET", "k"}, "nil");
  expect_accepted();
  last().sent_us = 11;
  expect_rejected("a keyspace event");
}

TEST_F(EpisodeCheckerTest, CountOfPublishIsExactUnlessSubscribersChange) {
  call(0, 0, 5, {"SUBSCRIBE", "c"}, "[subscribe c 1]");
  push(0, 8, "m");
  call(1, 4, 9, {"PUBLISH", "c", "m"}, "0");
  expect_accepted();
  last().sent_us = 6;
  expect_rejected("PUBLISH answers");
}

TEST_F(EpisodeCheckerTest, KilledWorkerTakesNoLaterJob) {
  call(0, 0, kNeverUs, {"BLPOP", "l", "1"}, "");
  end(0, End::kClosedByServer);
  call(1, 5, 6, {"CLIENT", "KILL", "ID", "0"}, "1");
  call(2, 7, 8, {"RPUSH", "l", "job"}, "1");
  call(2, 9, 10, {"LRANGE", "l", "0", "-1"}, "[job]");
  expect_accepted();
  last().reply = "[]";
  expect_rejected("a connection acts");
}

TEST_F(EpisodeCheckerTest, KillThatFindsNobodyDoesNotStopALostWrite) {
  call(0, 0, kNeverUs, {"INCR", "k"}, "");
  end(0, End::kLost);
  call(2, 7, 8, {"GET", "k"}, "nil");
  call(2, 9, 10, {"GET", "k"}, "1");
  call(1, 5, 6, {"CLIENT", "KILL", "ID", "0"}, "0");
  expect_accepted();
  last().reply = "1";
  expect_rejected("a connection acts");
}

TEST_F(EpisodeCheckerTest, OnlyAKillOrAFaultEndsAConnection) {
  end(0, End::kLost);
  expect_accepted();
  end(0, End::kClosedByServer);
  expect_rejected("a connection acts");
}

TEST_F(EpisodeCheckerTest, BlockedClientDoesNotTimeOutBesideAJob) {
  call(1, 10, 20, {"RPUSH", "l", "job"}, "1");
  call(0, 0, 1'000'000, {"BLPOP", "l", "1"}, "[l job]");
  expect_accepted();
  last().reply = "nil";
  expect_rejected("no order");
}

TEST_F(EpisodeCheckerTest, KeysStayTheSameDuringAPause) {
  call(0, 0, 50, {"INCR", "k"}, "1");
  call(1, 1, 2, {"CLIENT", "PAUSE", "1000", "WRITE"}, "OK");
  call(1, 3, 4, {"GET", "k"}, "nil");
  call(1, 10, 11, {"CLIENT", "UNPAUSE"}, "OK");
  expect_accepted();
  call(2, 5, 6, {"GET", "k"}, "1");
  expect_rejected("a write takes effect");
}

TEST_F(EpisodeCheckerTest, FlushedScriptIsGoneForEveryConnection) {
  call(0, 0, 1, {"SCRIPT", "LOAD", kIncrementScript}, kIncrementSha);
  call(1, 2, 3, {"EVALSHA", kIncrementSha, "1", "k"}, "1");
  call(0, 4, 5, {"SCRIPT", "FLUSH"}, "OK");
  call(1, 6, 7, {"SCRIPT", "EXISTS", kIncrementSha}, "[0]");
  expect_accepted();
  last().reply = "[1]";
  expect_rejected("the script cache");
}

TEST_F(EpisodeCheckerTest, TimeDoesNotGoBack) {
  call(0, 0, 5, {"EVAL", kTimeScript, "0"}, "[101 5]");
  call(1, 4, 9, {"TIME"}, "[100 999999]");
  expect_accepted();
  last().sent_us = 6;
  expect_rejected("TIME goes back");
  expect_accepted({Rule::kTime});
}

// --- Messages under faults.

Rules after_cut_off() { return rules_suspended_by({kCutOff}, /*has_new_term=*/false); }
Rules after_lost_leader() { return rules_suspended_by({kKilledLeader}, /*has_new_term=*/true); }

TEST_F(EpisodeCheckerTest, SubscriberThatMissesAMessageIsDisconnected) {
  subscribe(0, 0, 1);
  call(1, 2, 3, {"PUBLISH", "c", "x"}, "0");
  expect_rejected("a message is missing", after_cut_off());
  expect_rejected("a message is missing", after_lost_leader());
  end(0, End::kClosedByServer);
  expect_accepted(after_cut_off());
  call(1, 4, 5, {"PUBLISH", "c", "y"}, "1");
  push(0, 5, "y");
  expect_rejected("messages arrive out of order", after_cut_off());
}

TEST_F(EpisodeCheckerTest, CleanFaultOfAnotherNodeDisconnectsNobody) {
  subscribe(0, 0, 1);
  end(0, End::kClosedByServer);
  expect_rejected("a subscriber", rules_suspended_by({kHandOver}, true));
  expect_rejected("a subscriber", rules_suspended_by({kRestart}, true));
  expect_accepted(rules_suspended_by({kRestart, kRestart}, true));
  restarted(0);
  expect_accepted(rules_suspended_by({kRestart}, true));
  end(1, End::kClosedByServer);
  expect_rejected("a connection acts", after_cut_off());
}

TEST_F(EpisodeCheckerTest, MessageFromBeforeTheSubscriptionDoesNotArrive) {
  call(1, 0, 1, {"PUBLISH", "c", "x"}, "0");
  subscribe(0, 2, 3);
  expect_accepted(after_lost_leader());
  push(0, 9, "x");
  expect_rejected("a message is missing or extra", after_lost_leader());
}

TEST_F(EpisodeCheckerTest, PublisherThatChangesItsNodeKeepsItsOrder) {
  subscribe(0, 0, 1);
  call(1, 2, 3, {"PUBLISH", "c", "x"}, "0");
  call(2, 4, 5, {"PUBLISH", "c", "y"}, "1");
  push(0, 5, "y");
  push(0, 9, "x");
  expect_rejected("messages arrive out of order", after_cut_off());
  expect_rejected("messages arrive out of order", after_lost_leader());
}

TEST_F(EpisodeCheckerTest, NextLeaderMayOrderConcurrentMessagesAnew) {
  subscribe(0, 0, 1);
  subscribe(1, 0, 1);
  call(2, 2, 9, {"PUBLISH", "c", "x"}, "1");
  call(3, 2, 9, {"PUBLISH", "c", "y"}, "1");
  push(0, 3, "x");
  end(0, End::kLost);
  push(1, 8, "y");
  push(1, 9, "x");
  expect_accepted(after_lost_leader());
  expect_rejected("messages arrive out of order between", after_cut_off());
}

TEST_F(EpisodeCheckerTest, UnansweredMessageMayReachSomeSubscribersLateButOnce) {
  subscribe(0, 0, 1);
  subscribe(1, 0, 1);
  call(2, 2, kNeverUs, {"PUBLISH", "c", "x"}, "-TIMEOUT");
  call(3, 4, 5, {"PUBLISH", "c", "y"}, "2");
  push(0, 5, "y");
  push(1, 5, "y");
  expect_accepted(after_cut_off());
  push(0, 9, "x");
  expect_accepted(after_cut_off());
  push(0, 10, "x");
  expect_rejected("a message arrives twice", after_cut_off());
}

TEST_F(EpisodeCheckerTest, UnansweredMessageNeedsASubscription) {
  call(2, 2, kNeverUs, {"PUBLISH", "c", "x"}, "");
  push(0, 3, "x");
  subscribe(0, 0, 4);
  expect_rejected("a message arrives outside", after_cut_off());
  last().pushes_before = 0;
  expect_accepted(after_cut_off());
}

TEST_F(EpisodeCheckerTest, RefusedMessageDoesNotFollowALaterOne) {
  subscribe(0, 0, 1);
  refuse(1, 2, 3, {"PUBLISH", "c", "x"}, "-CLUSTERDOWN");
  refuse(1, 4, 5, {"PUBLISH", "c", "y"}, "-CLUSTERDOWN");
  call(2, 6, 7, {"PUBLISH", "c", "z"}, "1");
  push(0, 6, "x");
  push(0, 7, "z");
  expect_accepted(after_cut_off());
  push(0, 8, "y");
  expect_rejected("a refused message", after_cut_off());
}

TEST_F(EpisodeCheckerTest, UnansweredScriptPublishesIfAndOnlyIfItWrites) {
  subscribe(0, 0, 1);
  call(1, 2, kNeverUs, {"EVAL", kAnnounceScript, "1", "k", "c", "x"}, "");
  call(2, 8, 9, {"GET", "k"}, "1");
  expect_rejected("a message is missing", after_lost_leader());
  push(0, 5, "x");
  expect_accepted(after_lost_leader());
  last().reply = "nil";
  expect_rejected("a message is missing", after_lost_leader());
}

TEST_F(EpisodeCheckerTest, CountedSubscriberGetsTheMessage) {
  subscribe(0, 0, 5);
  call(1, 2, 9, {"EVAL", kAnnounceScript, "1", "k", "c", "x"}, "0");
  expect_accepted();
  last().reply = "1";
  expect_rejected("PUBLISH counts");
  push(0, 9, "x");
  expect_accepted();
}

TEST_F(EpisodeCheckerTest, CutOffNodeUnsubscribesWithoutTheLastMessages) {
  subscribe(0, 0, 1);
  call(1, 2, 3, {"PUBLISH", "c", "x"}, "1");
  push(0, 3, "x");
  call(1, 4, 5, {"PUBLISH", "c", "y"}, "0");
  call(0, 8, 9, {"UNSUBSCRIBE", "c"}, "[unsubscribe c 0]");
  expect_accepted(after_cut_off());
  expect_rejected("UNSUBSCRIBE overtakes", {Rule::kPublishCount});
}

// --- A node that is loading or cut off.

TEST_F(EpisodeCheckerTest, SubscriptionStaysUnconfirmedAtAnAbsentNode) {
  absent(0, 0, 100);
  subscribe(0, 10, 101);
  expect_accepted(after_cut_off());
  last().answered_us = 99;
  expect_rejected("a node that is loading or cut off confirms", after_cut_off());
  last().reply = "-LOADING";
  last().outcome = Call::Outcome::kRefused;
  expect_rejected("SUBSCRIBE gets an error", after_cut_off());
}

TEST_F(EpisodeCheckerTest, AbsentNodeAnswersNothingThatConcernsOtherNodes) {
  absent(0, 0, 100);
  refuse(0, 1, 2, {"PUBLISH", "c", "x"}, "-LOADING");
  const std::pair<Words, std::string> answers[] = {{Words{"PUBLISH", "c", "y"}, "0"},
                                                   {Words{"PUBSUB", "NUMSUB", "c"}, "[c 0]"},
                                                   {Words{"CLIENT", "PAUSE", "1", "WRITE"}, "OK"},
                                                   {Words{"CLIENT", "KILL", "ID", "1"}, "0"}};
  for (const auto& [words, reply] : answers) {
    call(0, 10, 20, words, reply);
    expect_rejected("a node that is loading or cut off answers", after_cut_off());
    last().reply = "-CLUSTERDOWN";
    last().outcome = Call::Outcome::kRefused;
    expect_accepted(after_cut_off());
  }
  call(0, 30, 101, {"PUBLISH", "c", "z"}, "0");
  expect_accepted(after_cut_off());
}

TEST_F(EpisodeCheckerTest, AbsentNodeUnsubscribesAndKillsItsOwnClientsAtOnce) {
  absent(0, 0, 2'000'000);
  absent(1, 0, 2'000'000);
  refuse(0, 0, 1'000'000, {"PUBLISH", "c", "x"}, "-CLUSTERDOWN");
  call(0, 1, 1'000'001, {"UNSUBSCRIBE", "c"}, "[unsubscribe c 0]");
  expect_accepted(after_cut_off());
  last().answered_us = 1'300'000;
  expect_rejected("a node that is loading or cut off does not", after_cut_off());
  last().answered_us = 1'000'001;
  call(0, 1'000'002, 1'000'003, {"CLIENT", "KILL", "ID", "1"}, "1");
  end(1, End::kClosedByServer);
  expect_accepted(after_cut_off());
  last().answered_us = 3'000'000;
  expect_rejected("a node that is loading or cut off does not", after_cut_off());
}

// --- What a command leaves behind.

Words read_new_entry() { return {"XREAD", "COUNT", "1", "BLOCK", "400", "STREAMS", "s", "$"}; }

TEST_F(EpisodeCheckerTest, EntryIsBeforeOrAfterThePositionOfABlockedReader) {
  call(0, 0, 50, {"XADD", "s", "*", "f", "e"}, "1-0");
  call(1, 1, 400'000, read_new_entry(), "nil");
  call(3, 10, 11, {"XRANGE", "s", "-", "+"}, "[]");
  call(2, 2, 3, {"CLIENT", "LIST", "ID", "1"}, kNotListedAsBlocked);
  expect_accepted();
  last().reply = kListedAsBlocked;
  expect_rejected("a client that was listed as blocked misses");
  last().answered_us = 12;
  expect_accepted();
}

TEST_F(EpisodeCheckerTest, BlockedReaderGetsTheNextEntry) {
  call(2, 2, 3, {"CLIENT", "LIST", "ID", "1"}, kListedAsBlocked);
  call(0, 4, 5, {"XADD", "s", "*", "f", "e1"}, "1-0");
  call(0, 6, 7, {"XADD", "s", "*", "f", "e2"}, "2-0");
  call(1, 1, 9, read_new_entry(), "[s [[1-0 [f e1]]]]");
  expect_accepted();
  last().reply = "[s [[2-0 [f e2]]]]";
  expect_rejected("a client that was listed as blocked misses");
  last().reply = "[s [[3-0 [f e3]]]]";
  expect_rejected("no order");
}

TEST_F(EpisodeCheckerTest, WorkerThatWasListedAsBlockedIsServedFirst) {
  call(0, 0, 400'000, {"BLPOP", "l", "0.4"}, "nil");
  call(1, 10, 30, {"BLPOP", "l", "0.4"}, "[l job]");
  call(3, 20, 30, {"RPUSH", "l", "job"}, "1");
  call(2, 2, 11, {"CLIENT", "LIST", "ID", "0"}, kListedAsBlocked);
  expect_accepted();
  last().answered_us = 9;
  expect_rejected("a client that was listed as blocked is served");
}

TEST_F(EpisodeCheckerTest, ScriptOfEvalMayBeCachedUntilItIsFlushed) {
  call(0, 0, 1, {"EVAL", kIncrementScript, "1", "k"}, "1");
  call(1, 2, 3, {"EVALSHA", kIncrementSha, "1", "k"}, "-NOSCRIPT");
  call(0, 4, 5, {"EVALSHA", kIncrementSha, "1", "k"}, "2");
  call(1, 6, 7, {"SCRIPT", "FLUSH"}, "OK");
  call(0, 8, 9, {"EVALSHA", kIncrementSha, "1", "k"}, "-NOSCRIPT");
  expect_accepted();
  last().reply = "3";
  expect_rejected("the script cache");
}

TEST_F(EpisodeCheckerTest, ChangeStreamShowsAnAnsweredWrite) {
  call(0, 0, 1, {"CHANGES", "NOW", "MATCH", "k"}, "0");
  call(1, 2, 5, {"INCR", "k"}, "1");
  call(0, 4, 7, {"CHANGES", "NEXT", "MATCH", "k"}, "0");
  expect_accepted();
  last().sent_us = 6;
  expect_rejected("CHANGES");
}

}  // namespace
}  // namespace kvorum::simulation::applications
