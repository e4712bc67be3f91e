// Forwarding when one connection of the two fails, and transactions that change their session.
#include "server/cluster/forwarding/forwarding.h"
#include "tests/unit/node/cluster_fixture.h"

namespace kvorum::server {
namespace {

using testing::EndsWith;
using testing::HasSubstr;
using testing::StartsWith;

class ClusterRelayTest : public ClusterFixture {
 protected:
  using Words = std::vector<std::string>;

  void SetUp() override {
    start(3, {{"max-record-bytes", "1mb"}});
    ASSERT_TRUE(wait_for([&] { return settled(); }));
    run_ms(20);
    leads_ = leader();
    asked_ = &follower();
    up_ = {asked_->id, leads_->id};
    down_ = {leads_->id, asked_->id};
  }
  TestClient& begin(Member& at, const std::vector<Words>& pipeline) {
    TestClient& client = connect(at);
    for (const Words& words : pipeline) client.send(words);
    run_ms(20);
    return client;
  }
  std::string say(const Words& words) { return ask(connect(*leader()), words); }
  void reset(Way way) {
    cut(way.first, way.second);
    held.clear();
    run_ms(500);
  }

  Member *leads_ = nullptr, *asked_ = nullptr;
  Way up_, down_;
};

TEST_F(ClusterRelayTest, TheFollowerNoticesALostConnectionBeforeTheLeader) {
  asked_->node->disconnect(*connections.at(down_).session);
  connections.erase(down_);
  TestClient& client = begin(*asked_, {{"BLPOP", "q", "0"}});
  leads_->host.unsent.erase(asked_->id);
  leads_->host.channels().closed(asked_->id.value(), "reset");
  run_ms(500);
  ASSERT_EQ(leader(), leads_);
  say({"RPUSH", "q", "job"});
  run_ms(20);
  EXPECT_THAT(client.take(), EndsWith("job\r\n"));
}

TEST_F(ClusterRelayTest, OnlyWaitersAreSentAgainWithoutEnd) {
  TestClient& worker = begin(*asked_, {{"BLPOP", "q", "0"}, {"INCR", "done"}});
  pause_node(*leads_, 60000);
  TestClient& client = begin(*asked_, {{"INCR", "n"}});
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(client.take(), "");
    reset(up_);
  }
  EXPECT_THAT(client.take(), StartsWith("-CLUSTERDOWN The leader was lost each time"));
  leads_->node->client_pause().end();
  say({"RPUSH", "q", "job"});
  run_ms(20);
  EXPECT_THAT(worker.take(), EndsWith("job\r\n:1\r\n"));
  EXPECT_EQ(say({"EXISTS", "n"}), ":0\r\n");
}

TEST_F(ClusterRelayTest, ARefusalWaitsForTheLeadersConnection) {
  separated = {down_};
  cut(leads_->id, asked_->id);
  TestClient& worker = begin(*asked_, {{"BLPOP", "q", "0"}});
  // In a transaction it does not wait until the leader has confirmed the wait.
  begin(*asked_, {{"MULTI"}, {"CLIENT", "UNBLOCK", std::to_string(worker.session().id)}, {"EXEC"}});
  heal();
  run_ms(500);
  EXPECT_EQ(worker.take(), "*-1\r\n");
}

TEST_F(ClusterRelayTest, AWaiterBehindAWriteIsRecalledAfterASnapshot) {
  held = {down_};
  TestClient& worker = begin(*asked_, {{"SET", "a", "1"}, {"BLPOP", "q", "0"}});
  forwarding_of(*asked_->node).forwarder().records_skipped();
  held.clear();
  run_ms(50);
  reset(up_);
  EXPECT_EQ(worker.take(), "+OK\r\n");
  say({"RPUSH", "q", "job"});
  run_ms(20);
  EXPECT_THAT(worker.take(), EndsWith("job\r\n"));
}

TEST_F(ClusterRelayTest, ALostTransactionThatConfiguresTheLeaderHasAnUnknownOutcome) {
  TestClient& client = begin(
      *asked_,
      {{"CLIENT", "ROLLBACK", "ON"}, {"WATCH", "a"}, {"MULTI"}, {"CONFIG", "SET", "timeout", "9"}});
  client.take();
  held = {down_};
  client.send({"EXEC"});
  run_ms(20);
  reset(down_);
  EXPECT_THAT(client.take(), StartsWith("-TIMEOUT"));
}

TEST_F(ClusterRelayTest, SelectOutlastsAForwardedTransactionIfThatRuns) {
  TestClient& client = begin(*asked_, {{"MULTI"},
                                       {"SELECT", "1"},
                                       {"SELECT", "99"},
                                       {"SET", "a", "1"},
                                       {"EXEC"},
                                       {"SET", "b", "1"}});
  client.take();
  EXPECT_EQ(ask(client, {"DBSIZE"}), ":2\r\n");
  EXPECT_EQ(say({"DBSIZE"}), ":0\r\n");

  TestClient& failing =
      begin(*asked_, {{"WATCH", "a"}, {"INCR", "a"}, {"MULTI"}, {"SELECT", "1"}, {"EXEC"}});
  EXPECT_THAT(failing.take(), EndsWith("*-1\r\n"));
  EXPECT_EQ(failing.session().database, 0);
}

TEST_F(ClusterRelayTest, ATransactionThatSubscribesOrChangesTheProtocolIsNotForwarded) {
  for (const Words& words : {Words{"SUBSCRIBE", "c", "d"}, Words{"HELLO", "3"}}) {
    TestClient& client = begin(*asked_, {{"MULTI"}, {"INCR", "n"}, words, {"EXEC"}, {"DEL", "n"}});
    EXPECT_THAT(client.take(), EndsWith("that goes to the leader\r\n:0\r\n")) << words[0];
  }
}

TEST_F(ClusterRelayTest, DatabaseAndProtocolAreTakenBackWithATransaction) {
  TestClient& client = begin(*leads_, {{"MULTI"},
                                       {"SELECT", "1"},
                                       {"HELLO", "3"},
                                       {"SET", "a", std::string(600'000, 'v')},
                                       {"BITOP", "NOT", "b", "a"},
                                       {"EXEC"}});
  EXPECT_THAT(client.take(), HasSubstr("max-record-bytes"));
  EXPECT_EQ(client.session().database, 0);
  EXPECT_EQ(client.session().protocol, resp::Protocol::kResp2);
}

TEST_F(ClusterRelayTest, ATransactionWithTooMuchDataDoesNotBegin) {
  const std::string value(600'000, 'v');
  TestClient& client = begin(*leads_, {{"MULTI"},
                                       {"CLIENT", "SETNAME", "begun"},
                                       {"SET", "a", value},
                                       {"SET", "b", value},
                                       {"EXEC"}});
  EXPECT_THAT(client.take(), HasSubstr("max-record-bytes"));
  EXPECT_EQ(client.session().name, "");
}

}  // namespace
}  // namespace kvorum::server
