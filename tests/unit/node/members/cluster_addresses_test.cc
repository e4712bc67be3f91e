// Members that come back with other addresses are found through the option peers, or after MEMBER
// MOVE, and the membership records the new addresses.
#include "tests/unit/node/cluster_fixture.h"

namespace kvorum::server {
namespace {

using testing::HasSubstr;

std::string old_address(uint16_t id) { return base::concat("127.0.0.1:", 7000 + id); }
std::string new_address(uint16_t id) { return base::concat("10.0.0.", id, ":7000"); }

class AddressesTest : public ClusterFixture {
 protected:
  void start_three() {
    start(3);
    ASSERT_TRUE(wait_for([&] { return settled(); }));
    EXPECT_EQ(ask(connect(*leader()), {"SET", "k", "v"}), "+OK\r\n");
    for (uint16_t id = 1; id <= 3; ++id) moved_to[NodeId{id}] = old_address(id);
  }
  void restart(Member& member) {
    kill(member);
    open(member);
  }
  std::string recorded(uint16_t id) {
    return cluster_of(*leader()->node).membership().find(NodeId{id})->address;
  }
};

TEST_F(AddressesTest, AMemberThatHasMovedIsFoundWhenOneCommandSaysWhere) {
  start_three();
  Member& member = follower();
  const auto id = static_cast<uint16_t>(member.id.value());
  moved_to[member.id] = new_address(id);
  restart(member);
  run_ms(5000);
  ASSERT_TRUE(leader() != nullptr);
  EXPECT_EQ(cluster_of(*leader()->node).ready_link(member.id), nullptr);
  EXPECT_EQ(ask(connect(*leader()), {"MEMBER", "MOVE", std::to_string(id), new_address(id)}),
            "+OK\r\n");
  EXPECT_TRUE(wait_for([&] { return settled(); }));
  EXPECT_EQ(recorded(id), new_address(id));
}

TEST_F(AddressesTest, AMoveHoldsWhileTheOldAddressStillWorks) {
  start_three();
  moved_to.clear();  // every address leads to the node
  Member& member = follower();
  const auto id = static_cast<uint16_t>(member.id.value());
  const Way way{leader()->id, member.id};
  // The second move leaves an address that no configuration names.
  for (const std::string& address : {new_address(9), new_address(id)}) {
    cut(way.first, way.second);
    ASSERT_TRUE(wait_for([&] { return settled(); }));
    const uint64_t before = connections.at(way).session->id;
    EXPECT_EQ(ask(connect(*leader()), {"MEMBER", "MOVE", std::to_string(id), address}), "+OK\r\n");
    run_ms(1000);
    EXPECT_EQ(recorded(id), address);
    EXPECT_EQ(connections.at(way).session->id, before);
  }
  // While the member is down, the leader dials its addresses in turn.
  for (int64_t down_ms = 100; down_ms <= 1000; down_ms += 100) {
    kill(member);
    run_ms(down_ms);
    open(member);
    ASSERT_TRUE(wait_for([&] { return settled(); }));
    run_ms(100);
    EXPECT_EQ(recorded(id), new_address(id)) << down_ms;
  }
}

TEST_F(AddressesTest, AMoveOfTheLeaderIsToldToClientsAndOutlastsItsTerm) {
  start_three();
  moved_to.clear();
  Member& moved = *leader();
  const auto id = static_cast<uint16_t>(moved.id.value());
  EXPECT_EQ(ask(connect(moved), {"MEMBER", "MOVE", std::to_string(id), new_address(id)}),
            "+OK\r\n");
  run_ms(100);
  EXPECT_EQ(cluster_of(*follower().node).leader_address(), new_address(id));
  ASSERT_TRUE(cluster_of(*moved.node).transfer(follower().id));
  ASSERT_TRUE(wait_for([&] { return settled() && leader() != &moved; }));
  run_ms(1000);
  EXPECT_EQ(recorded(id), new_address(id));
}

TEST_F(AddressesTest, MembersThatHaveAllMovedFindEachOtherByTheirConfiguration) {
  start_three();
  std::string peers;
  for (uint16_t id = 1; id <= 3; ++id) {
    moved_to[NodeId{id}] = new_address(id);
    peers += base::concat(id == 1 ? "" : ",", id, "=", new_address(id));
  }
  for (Member* member : everyone()) {
    kill(*member);
    set(*member, "peers", peers);
  }
  for (Member* member : everyone()) open(*member);
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  EXPECT_EQ(ask(connect(follower()), {"GET", "k"}), "$1\r\nv\r\n");
  // The leader records the addresses at which it has found the others, and these know where they
  // have found the leader.
  EXPECT_TRUE(wait_for([&] {
    for (const Member* member : everyone()) {
      const auto id = static_cast<uint16_t>(member->id.value());
      if (member != leader() && recorded(id) != new_address(id)) return false;
    }
    return true;
  }));
  const std::string of_leader = new_address(static_cast<uint16_t>(leader()->id.value()));
  EXPECT_EQ(cluster_of(*follower().node).leader_address(), of_leader);
}

TEST_F(AddressesTest, AnAddressThatWorksIsNotReplacedByAConfiguredOne) {
  start_three();
  Member& member = follower();
  const auto id = static_cast<uint16_t>(member.id.value());
  for (Member* each : everyone()) {
    if (each == &member) continue;
    kill(*each);
    set(*each, "peers",
        base::concat("1=", id == 1 ? new_address(1) : old_address(1),
                     ",2=", id == 2 ? new_address(2) : old_address(2),
                     ",3=", id == 3 ? new_address(3) : old_address(3)));
    open(*each);
  }
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  run_ms(3000);
  EXPECT_EQ(recorded(id), old_address(id));
}

TEST_F(AddressesTest, AnAddressOfAnotherMemberIsRefused) {
  start_three();
  TestClient& client = connect(*leader());
  EXPECT_EQ(ask(client, {"MEMBER", "MOVE", "1", old_address(2)}),
            base::concat("-ERR node 2 has the address ", old_address(2), "\r\n"));
  EXPECT_EQ(ask(client, {"MEMBER", "MOVE", "7", new_address(7)}),
            "-ERR node 7 is not a member\r\n");
  EXPECT_THAT(ask(client, {"MEMBER", "MOVE", "1", "nowhere"}), HasSubstr("host:port"));
  EXPECT_EQ(ask(client, {"MEMBER", "MOVE", "1", old_address(1)}), "+OK\r\n");
}

TEST_F(AddressesTest, RunningMembersFindEachOtherAfterConfigSetPeers) {
  start_three();
  std::string peers;
  for (uint16_t id = 1; id <= 3; ++id) {
    moved_to[NodeId{id}] = new_address(id);
    peers += base::concat(id == 1 ? "" : ",", id, "=", new_address(id));
  }
  for (Member* member : everyone()) isolate(*member);
  heal();
  run_ms(3000);
  ASSERT_EQ(leader(), nullptr);
  for (Member* member : everyone()) {
    EXPECT_EQ(ask(connect(*member), {"CONFIG", "SET", "peers", peers}), "+OK\r\n");
  }
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  run_ms(5000);
  for (const Member* member : everyone()) {
    EXPECT_THAT(member->host.log_lines,
                testing::Not(testing::Contains(HasSubstr("peers differs"))));
  }
}

}  // namespace
}  // namespace kvorum::server
