// The leader's connections end. If it has died, writes go on soon after the promises to it are
// over, in the next term. If it lives, nothing happens to it or to its lease.
#include <gtest/gtest.h>

#include <vector>

#include "tests/simulation/scenario_support.h"

namespace kvorum::simulation {
namespace {

class EarlyCampaignStory : public Scenario {
 public:
  // `idle_ms`: after 2000 nothing is written any more, so all logs stay equal.
  EarlyCampaignStory(int nodes, uint64_t seed, int64_t idle_ms)
      : Scenario(nodes, [seed](Parameters& parameters) {
          parameters.seed = seed;
          with_leases(parameters);
        }) {
    elect();
    run_ms(idle_ms);
    old = leader();
    term = replica_of(*this, old).term();
    for (int i = 0; i < nodes - 1; ++i) {
      followers.push_back(follower(i));
      clients_.push_back(client(follower(i)));
    }
  }

  int64_t now_us() { return simulation().world().now_us(); }
  void reset_link(Endpoint id) { network_of(*this).break_between(old, id); }
  void reset_link_for_good(Endpoint id) {
    reset_link(id);
    simulation::cut_off(*this, old, id);
  }
  void send_writes() {
    for (ScenarioClient& each : clients_) {
      each.listen([this](const std::string& reply) { acknowledged_ += reply == "OK"; });
      each.send({"SET", "k", "v"});
    }
  }
  // Each follower acknowledges its write within so long, and one election was enough.
  void expect_writes_within_ms(int64_t ms) {
    const auto all = [this] { return acknowledged_ == clients_.size(); };
    EXPECT_TRUE(step_until(*this, all, ms * 1000));
    for (const Endpoint id : followers) EXPECT_EQ(replica_of(*this, id).term(), term.next());
    expect_well();
  }

  Endpoint old = 0;
  storage::Term term{0};
  std::vector<Endpoint> followers;  // in the order in which they campaign

 private:
  std::vector<ScenarioClient> clients_;
  size_t acknowledged_ = 0;
};

TEST(ScenarioEarlyCampaignTest, WritesGoOnSoonAfterThePromiseToADeadLeader) {
  for (uint64_t seed = 1; seed <= 12; ++seed) {
    SCOPED_TRACE(seed);
    EarlyCampaignStory story(3 + 2 * static_cast<int>(seed % 3), seed, 300);
    story.send_writes();
    story.simulation().run_for(100 * static_cast<int64_t>(seed) - 100);  // they are on their way
    story.crash(story.old);
    story.expect_writes_within_ms(350);
  }
}

TEST(ScenarioEarlyCampaignTest, FirstCandidateLacksARecord) {
  for (uint64_t seed = 1; seed <= 4; ++seed) {
    SCOPED_TRACE(seed);
    EarlyCampaignStory story(3, seed, 300);
    story.reset_link_for_good(story.followers[0]);
    ScenarioClient at_leader = story.client(story.old);
    at_leader.send({"SET", "last", "v"});
    story.run_ms(5);
    EXPECT_EQ(at_leader.answer(0), "OK");
    story.crash(story.old);
    story.send_writes();
    story.expect_writes_within_ms(350);
    EXPECT_EQ(story.leader(), story.followers[1]);
  }
}

// The voter sees no connection end, so like an earlier build it waits for its random timer.
TEST(ScenarioEarlyCampaignTest, VoterHasHeardOneMoreHeartbeat) {
  for (uint64_t seed = 1; seed <= 4; ++seed) {
    SCOPED_TRACE(seed);
    EarlyCampaignStory story(3, seed, 2000);
    story.reset_link_for_good(story.followers[0]);
    story.run_ms(50);
    story.power_cut(story.old);
    const auto elected = [&] { return story.leader() != 0; };
    EXPECT_TRUE(step_until(story, elected, 315'000));
    story.expect_well();
  }
}

TEST(ScenarioEarlyCampaignTest, FollowersThatStallAndThenAskAtOnceSplitNoVote) {
  for (uint64_t seed = 1; seed <= 4; ++seed) {
    SCOPED_TRACE(seed);
    EarlyCampaignStory story(3, seed, 300);
    story.client(story.old).send({"SET", "last", "v"});
    story.run_ms(2);
    story.crash(story.old);
    story.send_writes();
    story.run_ms(295);
    for (const Endpoint id : story.followers) story.node(id).pause(30'000);
    story.expect_writes_within_ms(55);
  }
}

TEST(ScenarioEarlyCampaignTest, LeaderThatRestartsAtOnceCostsOneTerm) {
  for (uint64_t seed = 1; seed <= 4; ++seed) {
    SCOPED_TRACE(seed);
    EarlyCampaignStory story(3, seed, 300);
    story.crash(story.old);
    story.run_ms(10);
    story.send_writes();
    story.start(story.old);
    story.expect_writes_within_ms(340);
    story.run_ms(1000);
    EXPECT_EQ(replica_of(story, story.old).term(), story.term.next());
  }
}

TEST(ScenarioEarlyCampaignTest, ResetLinksDeposeNoLivingLeader) {
  EarlyCampaignStory story(3, 1, 2000);
  const Endpoint first = story.followers[0];
  for (int i = 0; i < 3; ++i) {
    for (const Endpoint id : story.followers) story.reset_link(id);
    story.run_ms(1100);
  }
  story.reset_link_for_good(first);
  story.run_ms(1000);
  story.reconnect();
  story.run_ms(2500);
  EXPECT_EQ(story.simulation().world().faults.of(Fault::kEarlyCampaignBesideLeader), 1u);
  EXPECT_EQ(story.leader(), story.old);
  EXPECT_EQ(replica_of(story, first).term(), story.term);
  story.expect_well();
}

// The lease counts on the witness, whose link is reset. The rival has not heard the leader for
// long: it would vote for the witness, and asks for its vote.
TEST(ScenarioEarlyCampaignTest, ResetLinkEndsNoPromise) {
  for (int64_t offset_ms = 0; offset_ms < 600; offset_ms += 100) {
    EarlyCampaignStory story(3, 1, 2000);
    const Endpoint witness = story.followers[0], rival = story.followers[1];
    cut_off(story, story.old, rival);
    story.run_ms(600 + offset_ms);
    story.reset_link_for_good(witness);
    ASSERT_TRUE(step_until(
        story, [&] { return story.node(witness).leads() || story.node(rival).leads(); },
        kSecondUs));
    const int64_t now_us = story.node(story.old).clock().monotonic_us(story.now_us());
    EXPECT_LT(replica_of(story, story.old).reads_until_us(), now_us) << "offset " << offset_ms;
    story.expect_well();
  }
}

}  // namespace
}  // namespace kvorum::simulation
