#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/engine/session/client_pause.h"
#include "tests/unit/node/node_fixture.h"

namespace kvorum::server {
namespace {

using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

class ClientCommands : public NodeFixture {};

TEST_F(ClientCommands, IdsRiseWithEachConnection) {
  Session& first = connect();
  Session& second = connect();
  EXPECT_LT(first.id, second.id);
  EXPECT_EQ(run(second, {"CLIENT", "ID"}), ":" + std::to_string(second.id) + "\r\n");
}

TEST_F(ClientCommands, InfoTellsWhatTheClientDid) {
  Session& session = connect();
  session.connection.address = "127.0.0.1:50001";
  session.connection.local_address = "127.0.0.1:7000";
  run(session, {"CLIENT", "SETNAME", "bob"});
  run(session, {"CLIENT", "SETINFO", "LIB-NAME", "redis-py"});
  run(session, {"CLIENT", "SETINFO", "lib-ver", "5.0"});
  run(session, {"SELECT", "3"});
  advance_ms(5000);
  const std::string line = run(session, {"CLIENT", "INFO"});
  EXPECT_THAT(line, HasSubstr(" addr=127.0.0.1:50001 laddr=127.0.0.1:7000 "));
  EXPECT_THAT(line, HasSubstr(" name=bob age=5 idle=0 flags=N db=3 sub=0 psub=0 ssub=0 multi=-1 "));
  EXPECT_THAT(line, HasSubstr(" cmd=client|info user=default redir=-1 resp=2"));
  EXPECT_THAT(line,
              HasSubstr(" lib-name=redis-py lib-ver=5.0 tot-net-in=0 tot-net-out=0 tot-cmds=4\n"));
}

// Other connections do not get fields that Redis does not have: some libraries accept only those
// they know.
TEST_F(ClientCommands, InfoTellsTheLevelAndQuorumThatTheClientAskedFor) {
  Session& session = connect();
  EXPECT_THAT(run(session, {"CLIENT", "INFO"}), HasSubstr(" tot-cmds=0\n"));
  run(session, {"CLIENT", "CONSISTENCY", "LINEARIZABLE"});
  run(session, {"CLIENT", "QUORUM", "ALL"});
  EXPECT_THAT(run(session, {"CLIENT", "INFO"}),
              HasSubstr(" tot-cmds=3 consistency=linearizable quorum=all\n"));
  EXPECT_THAT(run({"CLIENT", "LIST", "ID", std::to_string(session.id)}),
              HasSubstr(" consistency=linearizable quorum=all\n"));
  run(session, {"RESET"});
  EXPECT_THAT(run(session, {"CLIENT", "INFO"}), HasSubstr(" tot-cmds=5\n"));
}

TEST_F(ClientCommands, ACommandThatWaitsCountsWhenItHasEnded) {
  Session& session = connect();
  const std::string id = std::to_string(session.id);
  run(session, {"BLPOP", "jobs", "0"});
  EXPECT_THAT(run({"CLIENT", "LIST", "ID", id}), HasSubstr(" tot-cmds=0\n"));
  run({"LPUSH", "jobs", "a"});
  EXPECT_THAT(run({"CLIENT", "LIST", "ID", id}), HasSubstr(" tot-cmds=1\n"));
  run(session, {"BLPOP", "jobs", "0"});
  run({"CLIENT", "UNBLOCK", id});
  EXPECT_THAT(run({"CLIENT", "LIST", "ID", id}), HasSubstr(" tot-cmds=2\n"));
}

TEST_F(ClientCommands, FlagsShowSubscriptionTransactionAndMonitor) {
  Session& session = connect();
  run(session, {"HELLO", "3"});
  run(session, {"SUBSCRIBE", "a"});
  run(session, {"MONITOR"});
  run(session, {"CLIENT", "NO-EVICT", "ON"});
  run(session, {"MULTI"});
  const std::string id = std::to_string(session.id);
  EXPECT_THAT(run({"CLIENT", "LIST", "ID", id}), HasSubstr(" flags=OPxe "));
}

TEST_F(ClientCommands, ListShowsEveryoneOrThoseAskedFor) {
  Session& listener = connect();
  run(listener, {"SUBSCRIBE", "a"});
  Session& other = connect();
  const std::string listener_id = "id=" + std::to_string(listener.id) + " ";
  const std::string other_id = "id=" + std::to_string(other.id) + " ";
  const std::string all = run({"CLIENT", "LIST"});
  EXPECT_THAT(all, HasSubstr(listener_id));
  EXPECT_THAT(all, HasSubstr(other_id));
  const std::string pubsub = run({"CLIENT", "LIST", "TYPE", "pubsub"});
  EXPECT_THAT(pubsub, HasSubstr(listener_id));
  EXPECT_THAT(pubsub, Not(HasSubstr(other_id)));
  const std::string by_id = run({"CLIENT", "LIST", "ID", std::to_string(other.id), "99999"});
  EXPECT_THAT(by_id, HasSubstr(other_id));
  EXPECT_THAT(by_id, Not(HasSubstr(listener_id)));
}

TEST_F(ClientCommands, KillByAddressAnswersOk) {
  Session& victim = connect();
  victim.connection.address = "10.0.0.1:1";
  EXPECT_EQ(run({"CLIENT", "KILL", "10.0.0.1:1"}), "+OK\r\n");
  EXPECT_EQ(victim.state(), SessionState::kClosed);
  EXPECT_EQ(run({"CLIENT", "KILL", "10.0.0.1:1"}), "-ERR No such client\r\n");
}

TEST_F(ClientCommands, KillNeedsEveryFilterToMatch) {
  Session& victim = connect();
  victim.connection.address = "10.0.0.1:1";
  const std::string id = std::to_string(victim.id);
  EXPECT_EQ(run({"CLIENT", "KILL", "ID", id, "ADDR", "10.0.0.1:2"}), ":0\r\n");
  EXPECT_EQ(run({"CLIENT", "KILL", "ID", id, "TYPE", "pubsub"}), ":0\r\n");
  EXPECT_TRUE(victim.open());
  EXPECT_EQ(run({"CLIENT", "KILL", "ID", id, "ADDR", "10.0.0.1:1", "TYPE", "normal"}), ":1\r\n");
  EXPECT_EQ(victim.state(), SessionState::kClosed);
}

TEST_F(ClientCommands, KillSparesItsCallerUnlessToldNotTo) {
  Session& caller = connect();
  Session& other = connect();
  EXPECT_EQ(run(caller, {"CLIENT", "KILL", "TYPE", "normal"}), ":1\r\n");
  EXPECT_EQ(other.state(), SessionState::kClosed);
  EXPECT_TRUE(caller.open());
  EXPECT_EQ(run(caller, {"CLIENT", "KILL", "TYPE", "normal", "SKIPME", "no"}), ":1\r\n");
  EXPECT_EQ(caller.state(), SessionState::kClosing);
}

TEST_F(ClientCommands, ReplySkipHidesOneReply) {
  EXPECT_EQ(run({"CLIENT", "REPLY", "SKIP"}), "");
  EXPECT_EQ(run({"PING"}), "");
  EXPECT_EQ(run({"PING"}), "+PONG\r\n");
}

TEST_F(ClientCommands, ReplyOffHidesAllUntilOn) {
  EXPECT_EQ(run({"CLIENT", "REPLY", "OFF"}), "");
  EXPECT_EQ(run({"SET", "key", "value"}), "");
  EXPECT_EQ(run({"CLIENT", "REPLY", "SKIP"}), "");
  EXPECT_EQ(run({"PING"}), "");
  EXPECT_EQ(run({"CLIENT", "REPLY", "ON"}), "+OK\r\n");
  EXPECT_EQ(run({"GET", "key"}), "$5\r\nvalue\r\n");
}

TEST_F(ClientCommands, SetInfoKnowsTwoAttributes) {
  EXPECT_EQ(run({"CLIENT", "SETINFO", "COLOUR", "red"}), "-ERR Unrecognized option 'COLOUR'\r\n");
  EXPECT_EQ(run({"CLIENT", "SETINFO", "LIB-NAME", "a b"}),
            "-ERR LIB-NAME cannot contain spaces, newlines or special characters.\r\n");
}

TEST_F(ClientCommands, CapabilitiesAreRemembered) {
  Session& session = connect();
  EXPECT_EQ(run(session, {"CLIENT", "CAPA", "redirect", "future"}), "+OK\r\n");
  EXPECT_TRUE(session.settings.capability_redirect);
}

TEST_F(ClientCommands, NoTouchLeavesTheAccessTimeAlone) {
  Session& reader = connect();
  run({"SET", "key", "value"});
  run(reader, {"CLIENT", "NO-TOUCH", "ON"});
  advance_ms(10'000);
  run(reader, {"GET", "key"});
  EXPECT_EQ(run({"OBJECT", "IDLETIME", "key"}), ":10\r\n");
  run(reader, {"CLIENT", "NO-TOUCH", "OFF"});
  run(reader, {"GET", "key"});
  EXPECT_EQ(run({"OBJECT", "IDLETIME", "key"}), ":0\r\n");
}

TEST_F(ClientCommands, UnblockEndsAWait) {
  Session& waiter = connect();
  execute(waiter, {"WAIT", "1", "0"});
  const std::string id = std::to_string(waiter.id);
  EXPECT_EQ(run({"CLIENT", "UNBLOCK", id, "ERROR"}), ":1\r\n");
  EXPECT_EQ(take(waiter), "-UNBLOCKED client unblocked via CLIENT UNBLOCK\r\n");
  EXPECT_EQ(run({"CLIENT", "UNBLOCK", id}), ":0\r\n");
}

TEST_F(ClientCommands, PauseAllHoldsEveryCommand) {
  EXPECT_EQ(run({"CLIENT", "PAUSE", "1000"}), "+OK\r\n");
  Session& session = connect();
  EXPECT_EQ(execute(session, {"PING"}), Execution::kComeAgain);
  advance_ms(1001);
  EXPECT_EQ(execute(session, {"PING"}), Execution::kDone);
}

TEST_F(ClientCommands, PauseWriteLetsReadsThroughUntilUnpause) {
  EXPECT_EQ(run({"CLIENT", "PAUSE", "1000", "WRITE"}), "+OK\r\n");
  Session& session = connect();
  EXPECT_EQ(run(session, {"GET", "key"}), "$-1\r\n");
  EXPECT_EQ(execute(session, {"SET", "key", "1"}), Execution::kComeAgain);
  EXPECT_EQ(execute(session, {"PUBLISH", "news", "1"}), Execution::kComeAgain);
  EXPECT_EQ(run({"CLIENT", "UNPAUSE"}), "+OK\r\n");
  EXPECT_EQ(run(session, {"SET", "key", "1"}), "+OK\r\n");
}

TEST(ClientPauseRule, APauseInForceOnlyGetsLongerAndStricter) {
  using Mode = ClientPause::Mode;
  ClientPause pause;
  pause.pause(Mode::kAll, 0, 100);
  pause.pause(Mode::kWrite, 50, 80);
  EXPECT_EQ(pause.mode(99), Mode::kAll);
  EXPECT_EQ(pause.mode(100), Mode::kNone);
  pause.pause(Mode::kWrite, 200, 300);
  EXPECT_EQ(pause.mode(250), Mode::kWrite) << "the pause that is over does not count";
  pause.pause(Mode::kAll, 250, 260);
  EXPECT_EQ(pause.mode(290), Mode::kAll);
}

TEST_F(ClientCommands, QuorumOfALoneNodeIsOne) {
  for (const char* good : {"1", "majority", "ALL"}) {
    EXPECT_EQ(run({"CLIENT", "QUORUM", good}), "+OK\r\n") << good;
    EXPECT_EQ(run({"SET", "key", "value"}), "+OK\r\n") << good;
  }
  EXPECT_EQ(run({"CLIENT", "QUORUM", "2"}),
            "-ERR a quorum of 2 cannot be reached: the cluster has only 1 voter\r\n");
  EXPECT_EQ(run({"CLIENT", "QUORUM", "few"}),
            "-ERR the quorum must be a positive number, MAJORITY or ALL\r\n");
}

class PausedWrites : public NodeFixture {};

TEST_F(PausedWrites, CountAsBlockedClients) {
  run({"CLIENT", "PAUSE", "1000", "WRITE"});
  EXPECT_EQ(execute(connect(), {"SET", "a", "1"}), Execution::kComeAgain);
  EXPECT_THAT(run({"INFO", "clients"}), testing::HasSubstr("blocked_clients:1\r\n"));
  run({"CLIENT", "UNPAUSE"});
  EXPECT_THAT(run({"INFO", "clients"}), testing::HasSubstr("blocked_clients:0\r\n"));
}

TEST_F(PausedWrites, AReadHidesAnExpiredKeyAndWritesNothing) {
  run({"SET", "a", "1", "PX", "10"});
  run({"CLIENT", "PAUSE", "1000", "WRITE"});
  advance_ms(20);
  EXPECT_EQ(run({"GET", "a"}), "$-1\r\n");
  EXPECT_EQ(node->keyspace().size(0), 1u);
  run({"CLIENT", "UNPAUSE"});
  tick();
  EXPECT_EQ(node->keyspace().size(0), 0u);
}

TEST_F(PausedWrites, TheTransactionThatPausesStillReplacesAnExpiredKey) {
  run({"RPUSH", "a", "old"});
  run({"PEXPIRE", "a", "10"});
  advance_ms(20);
  run({"MULTI"});
  run({"CLIENT", "PAUSE", "1000", "WRITE"});
  run({"RPUSH", "a", "new"});
  run({"EXEC"});
  EXPECT_EQ(run({"LRANGE", "a", "0", "-1"}), "*1\r\n$3\r\nnew\r\n");
}

}  // namespace
}  // namespace kvorum::server
