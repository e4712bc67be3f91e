// replica-priority decides who leads when several can.
#include "server/engine/persistence/shut_down.h"
#include "tests/unit/node/three_nodes.h"

namespace kvorum::server {
namespace {

class ClusterPriorityTest : public ThreeNodes {
 protected:
  void set_priority(Member& member, const std::string& priority) {
    ASSERT_EQ(say(member, {"CONFIG", "SET", "replica-priority", priority}), "+OK\r\n");
  }
  void expect_lasting_leader(Member* member) {
    ASSERT_TRUE(wait_for([&] { return leader() == member; }));
    const storage::Term term = member->node->log().term();
    run_ms(3000);
    EXPECT_EQ(leader(), member);
    EXPECT_EQ(member->node->log().term(), term);
  }
};

TEST_F(ClusterPriorityTest, TheLowestNumberLeadsAndZeroOnlyIfNoOtherCan) {
  start_three();
  set_priority(*third, "200");
  set_priority(*asked, "0");
  set_priority(*leads, "0");
  expect_lasting_leader(third);
  isolate(*third);
  run_ms(2000);
  EXPECT_EQ(say(*asked, {"SET", "k", "v"}), "+OK\r\n");
  heal();
  expect_lasting_leader(third);
  set_priority(*asked, "10");
  expect_lasting_leader(asked);
}

TEST_F(ClusterPriorityTest, FailoverChoosesByPriorityAndHoldsUntilOneChanges) {
  start_three();
  set_priority(*leads, "1");
  set_priority(*third, "2");
  run_ms(100);
  ASSERT_EQ(say(*leads, {"FAILOVER"}), "+OK\r\n");
  expect_lasting_leader(third);
  kill(*leads);
  set(*leads, "replica-priority", "1");
  open(*leads);
  expect_lasting_leader(third);
  set_priority(*third, "3");
  expect_lasting_leader(leads);
}

TEST_F(ClusterPriorityTest, AVoterThatLagsIsNotChosen) {
  start_three();
  third->disk_stuck = true;
  ASSERT_EQ(say(*leads, {"SET", "k", "v"}), "+OK\r\n");
  set_priority(*third, "1");
  expect_lasting_leader(leads);
  EXPECT_FALSE(has_logged(*leads, "for its replica-priority"));
}

TEST_F(ClusterPriorityTest, AFollowerShowsAsDownWhomTheLeaderDoesNotHear) {
  start_three();
  const auto any_down = [&] {
    return say(*asked, {"SENTINEL", "REPLICAS", "test"}).find("s_down") != std::string::npos;
  };
  separate(leads->id, third->id);
  run_ms(1000);
  EXPECT_TRUE(any_down());
  heal();
  run_ms(3000);
  EXPECT_FALSE(any_down());
}

TEST_F(ClusterPriorityTest, FailoverTakesAVoterOfPriorityZeroOnlyIfItIsNamed) {
  start_three();
  set_priority(*asked, "0");
  set_priority(*third, "0");
  run_ms(100);
  EXPECT_THAT(say(*leads, {"FAILOVER"}), testing::HasSubstr("replica-priority is not 0"));
  for (Member* at : {leads, asked}) {
    EXPECT_THAT(say(*at, {"SENTINEL", "FAILOVER", "test"}), testing::StartsWith("-NOGOODSLAVE"));
  }
  EXPECT_FALSE(has_logged(*leads, "handing leadership over"));
  const std::string port = std::to_string(7000 + third->id.value());
  ASSERT_EQ(say(*leads, {"FAILOVER", "TO", "127.0.0.1", port}), "+OK\r\n");
  expect_lasting_leader(third);
}

TEST_F(ClusterPriorityTest, FailoverIsRefusedIfOnlyAVoterOfPriorityZeroIsUp) {
  start_three();
  set_priority(*asked, "0");
  kill(*third);
  run_ms(2000);
  EXPECT_THAT(say(*leads, {"FAILOVER"}), testing::HasSubstr("replica-priority is not 0"));
  expect_lasting_leader(leads);
}

TEST_F(ClusterPriorityTest, ALeaderThatStopsHandsOverToAVoterOfPriorityZero) {
  start_three();
  set_priority(*asked, "0");
  set_priority(*third, "0");
  run_ms(100);
  leads->node->shut_down().begin(/*snapshot=*/false, /*force=*/false);
  ASSERT_TRUE(wait_for([&] { return leads->host.exit_code == 0; }));
  kill(*leads);
  // Sooner than an election would begin.
  EXPECT_TRUE(wait_for([&] { return leader() != nullptr; }, /*at_most_ms=*/100));
}

}  // namespace
}  // namespace kvorum::server
