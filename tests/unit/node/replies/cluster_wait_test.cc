// WAIT and WAITAOF count only the copies that exist.
#include "storage/log/wal.h"
#include "tests/unit/node/three_nodes.h"

namespace kvorum::server {
namespace {

class ClusterWaitTest : public ThreeNodes {
 protected:
  void replace_leader() {
    isolate(*leads);
    ASSERT_TRUE(wait_for([&] { return leader() != nullptr && leader() != leads; }));
    heal();
    ASSERT_TRUE(wait_for([&] { return settled(); }));
  }
  void expect_lost_until_the_next_write(TestClient& client) {
    EXPECT_EQ(ask(client, {"WAIT", "2", "0"}), ":0\r\n");
    EXPECT_EQ(ask(client, {"GET", "k"}), "$-1\r\n");
    EXPECT_EQ(ask(client, {"DEL", "k"}), ":0\r\n");
    EXPECT_EQ(ask(client, {"WAITAOF", "1", "2", "0"}), "*2\r\n:0\r\n:0\r\n");
    EXPECT_EQ(ask(client, {"WAIT", "two", "0"}),
              "-ERR value is not an integer or out of range\r\n");
    client.send({"MULTI"});
    client.send({"WAIT", "2", "0"});
    client.send({"EXEC"});
    EXPECT_EQ(all_replies(client), "+OK\r\n+QUEUED\r\n*1\r\n:0\r\n");
    client.send({"SET", "k", "again"});
    client.send({"WAIT", "2", "0"});
    EXPECT_EQ(all_replies(client), "+OK\r\n:2\r\n");
  }
};

TEST_F(ClusterWaitTest, AWriteThatItsLeaderHasLostHasNoCopies) {
  start_three();
  isolate(*leads);
  TestClient& client = send(*leads, {{"CLIENT", "QUORUM", "1"}, {"SET", "k", "v"}});
  ASSERT_EQ(all_replies(client), "+OK\r\n+OK\r\n");
  replace_leader();
  expect_lost_until_the_next_write(client);
}

TEST_F(ClusterWaitTest, ALostWriteThroughAFollowerHasNoCopies) {
  start(5);
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  leads = leader();
  asked = alive()[leads == alive()[0] ? 1 : 0];
  for (Member* other : alive()) {
    if (other == leads || other == asked) continue;
    separate(leads->id, other->id);
    separate(asked->id, other->id);
  }
  TestClient& client = send(*asked, {{"CLIENT", "QUORUM", "1"}, {"SET", "k", "v"}});
  ASSERT_EQ(all_replies(client), "+OK\r\n+OK\r\n");
  replace_leader();
  EXPECT_EQ(ask(client, {"WAIT", "4", "0"}), ":0\r\n");
}

TEST_F(ClusterWaitTest, AWriteThatSurvivesAFailoverIsCounted) {
  start_three();
  std::vector<TestClient*> clients;
  for (Member* member : alive()) {
    clients.push_back(&connect(*member));
    ASSERT_EQ(ask(*clients.back(), {"SET", "k", "v"}), "+OK\r\n");
  }
  replace_leader();
  for (TestClient* client : clients) EXPECT_EQ(ask(*client, {"WAIT", "2", "0"}), ":2\r\n");
}

TEST_F(ClusterWaitTest, WaitAofMakesFollowersSyncAndCountsOnlyThoseThatHave) {
  start_three({{"fsync", "never"}});
  for (Member* member : {leads, asked}) {
    TestClient& client = send(*member, {{"SET", "k", "v"}, {"WAIT", "2", "0"}});
    ASSERT_EQ(all_replies(client), "+OK\r\n:2\r\n");
    const storage::Position write = leads->node->log().last();
    EXPECT_EQ(ask(client, {"WAITAOF", "0", "0", "0"}), "*2\r\n:0\r\n:0\r\n");
    third->disk_stuck = true;
    EXPECT_EQ(ask(client, {"WAITAOF", "1", "2", "100"}), "*2\r\n:1\r\n:1\r\n");
    third->disk_stuck = false;
    EXPECT_EQ(ask(client, {"WAITAOF", "1", "2", "0"}), "*2\r\n:1\r\n:2\r\n");
    for (Member* each : alive()) EXPECT_GE(each->node->log().wal().synced(), write);
  }
}

TEST_F(ClusterWaitTest, AnAbsentFollowerDoesNotCountForAClientThatHasNotWritten) {
  start_three();
  isolate(*third);
  ASSERT_EQ(say(*leads, {"SET", "k", "v"}), "+OK\r\n");
  EXPECT_EQ(all_replies(send(*leads, {{"SETNX", "k", "v"}, {"WAIT", "2", "10"}})), ":0\r\n:1\r\n");
  run_ms(1000);
  EXPECT_EQ(say(*leads, {"WAIT", "2", "10"}), ":1\r\n");
}

}  // namespace
}  // namespace kvorum::server
