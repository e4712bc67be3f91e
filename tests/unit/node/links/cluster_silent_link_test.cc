// Connections between nodes that stay open and deliver nothing, and silence that has other reasons.
#include "tests/unit/node/three_nodes.h"

namespace kvorum::server {
namespace {

class SilentLinkTest : public ThreeNodes {
 protected:
  void SetUp() override { start_three(); }

  void expect_replaced(const std::vector<Way>& ways) {
    for (const Way& way : ways) connections.at(way).swallowed = true;
    const auto replaced = [&](const Way& way) {
      return connections.contains(way) && !connections.at(way).swallowed;
    };
    ASSERT_TRUE(wait_for([&] { return std::ranges::all_of(ways, replaced) && settled(); }, 12'000));
    EXPECT_EQ(say(*asked, {"SET", "k", "v"}), "+OK\r\n");
    EXPECT_EQ(leader(), leads);
  }
  uint64_t session_of(const Way& way) const { return connections.at(way).session->id; }
};

TEST_F(SilentLinkTest, TheLeadersConnectionIsReplaced) {
  expect_replaced({{leads->id, asked->id}});
}

TEST_F(SilentLinkTest, AFollowersConnectionIsReplaced) {
  expect_replaced({{asked->id, leads->id}});
}

TEST_F(SilentLinkTest, BothConnectionsAreReplaced) {
  expect_replaced({{leads->id, asked->id}, {asked->id, leads->id}});
}

// The next election needs it.
TEST_F(SilentLinkTest, AConnectionBetweenFollowersIsReplaced) {
  expect_replaced({{asked->id, third->id}});
}

TEST_F(SilentLinkTest, IdleConnectionsAndThoseOfAStuckDiskStay) {
  std::map<Way, uint64_t> before;
  for (const auto& row : connections) before[row.first] = session_of(row.first);
  asked->disk_stuck = true;
  EXPECT_EQ(say(*leads, {"SET", "k", "v"}), "+OK\r\n");
  run_ms(25'000);
  for (const auto& [way, session] : before) EXPECT_EQ(session_of(way), session);
}

TEST_F(SilentLinkTest, APausedFollowerGetsTheMessagesThatWaitedForIt) {
  TestClient& listener = subscriber(*asked);
  // A node that is not among the members gets no ticks, and its connections are not served.
  const auto place = std::ranges::find_if(members, [&](auto& each) { return each.get() == asked; });
  std::unique_ptr<Member> paused = std::move(*place);
  members.erase(place);
  say(*leads, {"PUBLISH", "c", "m"});
  run_ms(25'000);
  EXPECT_NE(cluster_of(*leads->node).ready_link(asked->id), nullptr);
  paused->host.monotonic_now_us = leads->host.monotonic_now_us;
  paused->host.wall_now_us = leads->host.wall_now_us;
  members.push_back(std::move(paused));
  run_ms(1000);
  EXPECT_EQ(listener.take(), message("m"));
  EXPECT_FALSE(has_logged(*asked, "it has stopped answering"));
}

}  // namespace
}  // namespace kvorum::server
