// A cluster without a leader logs that once, and which voters are silent.
#include <string>

#include "tests/unit/node/cluster_fixture.h"

namespace kvorum::server {
namespace {

using testing::Contains;
using testing::HasSubstr;
using testing::Not;

class LeaderlessTest : public ClusterFixture {
 protected:
  LeaderlessTest() {
    start(3);
    EXPECT_TRUE(wait_for([&] { return settled(); }));
  }

  static auto lines_with(const Member& member, std::string_view text) {
    const auto& lines = member.host.log_lines;
    return std::count_if(lines.begin(), lines.end(), [&](const std::string& line) {
      return line.find(text) != std::string::npos;
    });
  }
};

TEST_F(LeaderlessTest, AnAlarmNamesTheVotersThatAreSilent) {
  Member& last = follower();
  std::string gone;
  for (Member* member : alive()) {
    if (member == &last) continue;
    gone += " " + std::to_string(member->id.value());
    kill(*member);
  }
  run_ms(4500);
  EXPECT_EQ(lines_with(last, "ALARM"), 0);
  run_ms(2000);
  EXPECT_THAT(last.host.log_lines, Contains("ALARM: no leader for 5 s: check the other nodes and "
                                            "the network. Voters that do not answer:" +
                                            gone));
  run_ms(20'000);
  EXPECT_EQ(lines_with(last, "ALARM"), 1);

  for (const auto& member : members) {
    if (member->node == nullptr) open(*member);
  }
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  run_ms(100);
  EXPECT_EQ(lines_with(last, "there is a leader again, after 2"), 1);
}

// Two nodes are left, and one does not hear the other: neither can win an election.
TEST_F(LeaderlessTest, VotersThatAnswerAreNotNamed) {
  const NodeId gone = leader()->id;
  kill(*leader());
  Member &deaf = *alive()[0], &other = *alive()[1];
  held.push_back({other.id, deaf.id});
  run_ms(7000);
  const auto alarm = [](const std::string& silent) {
    return Contains(
        "ALARM: no leader for 5 s: check the other nodes and the network. Voters that do not "
        "answer: " +
        silent);
  };
  EXPECT_THAT(other.host.log_lines, alarm(std::to_string(gone.value())));
  EXPECT_THAT(deaf.host.log_lines,
              alarm(std::to_string(gone.value()) + " " + std::to_string(other.id.value())));
}

// After a partition, the leader's link may be back before the follower's own.
TEST_F(LeaderlessTest, TheLinkIsShownAsUpOnlyWhenReadsAreServed) {
  Member& away = follower();
  const NodeId leads = leader()->id;
  TestClient& client = connect(away);
  isolate(away);
  run_ms(10'000);
  heal();
  separated.push_back({away.id, leads});
  ASSERT_TRUE(wait_for([&] { return cluster_of(*away.node).leader() == leads; }));
  EXPECT_THAT(ask(client, {"GET", "k"}), testing::StartsWith("-CLUSTERDOWN"));
  EXPECT_THAT(ask(client, {"INFO", "replication"}), HasSubstr("master_link_status:down"));

  heal();
  ASSERT_TRUE(wait_for([&] {
    return ask(client, {"INFO", "replication"}).find("master_link_status:up") != std::string::npos;
  }));
  EXPECT_EQ(ask(client, {"GET", "k"}), "$-1\r\n");
}

TEST_F(LeaderlessTest, AnElectionIsNoAlarm) {
  kill(*leader());
  ASSERT_TRUE(wait_for([&] { return leader() != nullptr; }));
  run_ms(10'000);
  for (Member* member : alive()) {
    EXPECT_THAT(member->host.log_lines, Not(Contains(HasSubstr("ALARM"))));
    EXPECT_THAT(member->host.log_lines, Not(Contains(HasSubstr("a leader again"))));
  }
}

}  // namespace
}  // namespace kvorum::server
