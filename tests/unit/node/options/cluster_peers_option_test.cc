// The option peers, after the members have changed.
#include "tests/unit/node/members_fixture.h"

namespace kvorum::server {
namespace {

using testing::HasSubstr;

class PeersOption : public MembersFixture {
 protected:
  static size_t peers_warnings(const Member& member) {
    return static_cast<size_t>(std::ranges::count_if(
        member.host.log_lines,
        [](const std::string& line) { return line.find("peers differs") != std::string::npos; }));
  }
  static std::string peers_up_to(uint16_t last) {
    std::string list;
    for (uint16_t id = 1; id <= last; ++id)
      list += base::concat(id == 1 ? "" : ",", id, "=", address(id));
    return list;
  }
};

TEST_F(PeersOption, OutdatedPeersInTheConfigurationDoNotMatterAfterTheBirth) {
  start_three();
  EXPECT_EQ(say(*leader(), {"MEMBER", "ADD", "4", address(4)}), "+OK\r\n");
  Member& added = start_new(4, {1});
  ASSERT_TRUE(wait_for([&] { return is_voter(added); }));
  EXPECT_EQ(say(*leader(), {"SET", "k", "v"}), "+OK\r\n");
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  for (Member* member : everyone()) kill(*member);
  for (Member* member : everyone()) open(*member);
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  for (Member* member : alive()) {
    EXPECT_TRUE(is_voter(*member));
    EXPECT_EQ(say(*member, {"GET", "k"}), "$1\r\nv\r\n");
  }
}

TEST_F(PeersOption, OnlyNodesWithAnOutdatedListWarnOfPeersAndOnlyOnce) {
  start_three();
  EXPECT_EQ(say(*leader(), {"MEMBER", "ADD", "4", address(4)}), "+OK\r\n");
  Member& added = start_new(4, {1, 2, 3});
  ASSERT_TRUE(wait_for([&] { return is_voter(added); }));
  run_ms(5000);
  EXPECT_EQ(peers_warnings(added), 0u);
  for (const uint16_t id : {1, 2, 3}) EXPECT_EQ(peers_warnings(node(id)), 1u) << id;
  EXPECT_THAT(node(1).host.log_lines,
              testing::Contains(HasSubstr("put " + peers_up_to(4) + " into")));

  // A current list gives no warning after a restart, nor while a wiped node replays the log.
  Member& updated = follower();
  EXPECT_EQ(say(updated, {"CONFIG", "SET", "peers", peers_up_to(4)}), "+OK\r\n");
  for (const bool wiped : {false, true}) {
    kill(updated);
    if (wiped) empty_disk(updated);
    open(updated);
    ASSERT_TRUE(wait_for([&] { return is_voter(updated); }));
    run_ms(4000);
    EXPECT_EQ(peers_warnings(updated), 1u) << wiped;
  }
}

TEST_F(PeersOption, ANewNodeMayListNodesYetToBeAddedButNotRemovedOnes) {
  start_three();
  EXPECT_EQ(say(*leader(), {"MEMBER", "ADD", "4", address(4)}), "+OK\r\n");
  Member& added = start_new(4, {1, 2, 3, 5});
  ASSERT_TRUE(wait_for([&] { return is_voter(added); }));
  run_ms(4000);
  EXPECT_EQ(peers_warnings(added), 0u);
  EXPECT_EQ(say(*leader(), {"MEMBER", "REMOVE", std::to_string(follower().id.value())}), "+OK\r\n");
  run_ms(4000);
  EXPECT_EQ(peers_warnings(added), 1u);
}

TEST_F(PeersOption, SettingPeersChangesNeitherTheMembersNorOtherNodes) {
  start_three();
  Member& changed = follower();
  EXPECT_EQ(say(changed, {"CONFIG", "SET", "peers", peers_up_to(4)}), "+OK\r\n");
  run_ms(4000);
  EXPECT_EQ(membership().members.size(), 3u);
  EXPECT_EQ(cluster_of(*changed.node).links().size(), 2u);
  EXPECT_EQ(leader()->options.values().peers.size(), 3u);
  EXPECT_EQ(peers_warnings(changed), 1u);
}

}  // namespace
}  // namespace kvorum::server
