// What was taken for a client reaches it, or was never taken, when its node stops or is removed.
#include "server/engine/persistence/shut_down.h"
#include "tests/unit/node/three_nodes.h"

namespace kvorum::server {
namespace {

class ClusterCleanStopTest : public ThreeNodes {
 protected:
  static constexpr std::string_view kJob = "*2\r\n$1\r\nq\r\n$3\r\njob\r\n";

  void begin_stop(Member& member) { member.node->shut_down().begin(false, true); }
  // Returns what the client has got by then.
  std::string finish_stop(Member& member, TestClient& client) {
    EXPECT_TRUE(wait_for([&] { return member.host.exit_code == 0; }));
    std::string replies = client.take();
    kill(member);
    return replies;
  }
};

TEST_F(ClusterCleanStopTest, AFollowerWaitsForAJobThatIsOnItsWay) {
  start_three();
  TestClient& worker = send(*asked, {{"BLPOP", "q", "0"}});
  run_ms(20);
  held = {{leads->id, asked->id}};
  say(*leads, {"RPUSH", "q", "job"});
  begin_stop(*asked);
  run_ms(150);
  EXPECT_EQ(asked->host.exit_code, -1);
  held.clear();
  EXPECT_EQ(finish_stop(*asked, worker), kJob);
}

TEST_F(ClusterCleanStopTest, ItWaitsForASlowCommitToo) {
  start_three();
  TestClient& worker = send(*asked, {{"BLPOP", "q", "0"}});
  run_ms(20);
  leads->disk_stuck = third->disk_stuck = true;
  send(*leads, {{"RPUSH", "q", "job"}});
  begin_stop(*asked);
  run_ms(3000);
  EXPECT_EQ(asked->host.exit_code, -1);
  leads->disk_stuck = third->disk_stuck = false;
  EXPECT_EQ(finish_stop(*asked, worker), kJob);
}

// The job comes at each moment of the stop in turn.
TEST_F(ClusterCleanStopTest, AJobIsDeliveredOrStaysInItsList) {
  start_three();
  for (const bool stops_leader : {false, true}) {
    for (int64_t ms = 0; ms <= 120; ms += 10) {
      Member& stops = stops_leader ? *leader() : follower();
      Member& other = **std::find_if(members.begin(), members.end(),
                                     [&](const auto& each) { return each.get() != &stops; });
      TestClient& worker = send(stops, {{"BLPOP", "q", "0"}});
      run_ms(20);
      begin_stop(stops);
      run_ms(ms);
      // Its process ends when it has stopped, and reads nothing more.
      if (stops.host.exit_code == 0) held = {{leader()->id, stops.id}};
      TestClient& producer = send(other, {{"RPUSH", "q", "job"}});
      run_ms(stops.host.exit_code == 0 ? 20 : 0);
      const std::string got = finish_stop(stops, worker);
      held.clear();
      EXPECT_EQ(all_replies(producer), ":1\r\n");
      EXPECT_EQ(say(other, {"DEL", "q"}), got == kJob ? ":0\r\n" : ":1\r\n")
          << stops_leader << " " << ms;
      stops.host.exit_code = -1;
      open(stops);
      ASSERT_TRUE(wait_for([&] { return settled(); }));
      run_ms(400);
    }
  }
}

TEST_F(ClusterCleanStopTest, WhatTheLeaderHasPostponedIsTakenBack) {
  start_three();
  ClientPause& pause = leads->node->client_pause();
  pause.pause(ClientPause::Mode::kWrite, leads->host.monotonic_now_us, INT64_MAX);
  TestClient& client = send(*asked, {{"INCR", "n"}, {"PING"}});
  begin_stop(*asked);
  ASSERT_TRUE(wait_for([&] { return asked->host.exit_code == 0; }, 2500));
  EXPECT_EQ(client.take(), "");
  pause.end();
  run_ms(20);
  EXPECT_EQ(say(*leads, {"EXISTS", "n"}), ":0\r\n");
}

TEST_F(ClusterCleanStopTest, ALeaderStaysUntilItsLongReplyHasArrived) {
  start_three();
  const std::string job(3 << 20, 'j');  // too long for the log to have the reply
  say(*leads, {"RPUSH", "q", job});
  held = {{leads->id, asked->id}};
  TestClient& worker = send(*asked, {{"LPOP", "q"}});
  run_ms(20);
  begin_stop(*leads);
  run_ms(200);
  EXPECT_EQ(leads->host.exit_code, -1);
  held.clear();
  ASSERT_TRUE(wait_for([&] { return leads->host.exit_code == 0; }, 500));
  kill(*leads);
  EXPECT_TRUE(all_replies(worker) == base::concat("$", job.size(), "\r\n", job, "\r\n"));
}

TEST_F(ClusterCleanStopTest, ALeaderThatIsBeingRemovedBeginsNoReadThatItCannotConfirm) {
  start_three({{"lease-based-reads", "no"}});
  held = {{asked->id, leads->id}, {third->id, leads->id}};
  send(*leads, {{"MEMBER", "REMOVE", std::to_string(leads->id.value())}});
  run_ms(10);
  TestClient& reader = send(*leads, {{"GET", "k"}});
  EXPECT_EQ(reader.unexecuted(), 1u);
  held.clear();
  run_ms(50);
  EXPECT_THAT(reader.take(), testing::StartsWith("-CLUSTERDOWN This node is no member"));
}

TEST_F(ClusterCleanStopTest, NothingIsTakenForAClientOfARemovedNode) {
  start_three();
  TestClient& worker = send(*asked, {{"BLPOP", "q", "0"}});
  run_ms(20);
  EXPECT_EQ(say(*leads, {"MEMBER", "REMOVE", std::to_string(asked->id.value())}), "+OK\r\n");
  run_ms(20);
  say(*leads, {"RPUSH", "q", "job"});
  EXPECT_EQ(say(*leads, {"LLEN", "q"}), ":1\r\n");
  EXPECT_THAT(all_replies(worker), testing::StartsWith("-CLUSTERDOWN"));
}

}  // namespace
}  // namespace kvorum::server
