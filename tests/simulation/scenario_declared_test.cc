// members-follow-peers: lists that reach the nodes late, or never.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <set>
#include <string>
#include <vector>

#include "tests/simulation/scenario_support.h"

namespace kvorum::simulation {
namespace {

class DeclaredStory : public Scenario {
 public:
  using Ids = std::set<Endpoint>;
  static constexpr Endpoint kMachines = 5;

  // All machines have the list of the first `nodes`.
  explicit DeclaredStory(int nodes, uint64_t seed = 1, int clients = 0)
      : Scenario(nodes, [=](Parameters& parameters) {
          parameters.seed = seed;
          parameters.spares = static_cast<int>(kMachines) - nodes;
          parameters.clients = clients;
          parameters.think_us = 300'000;
        }) {
    for (Endpoint id = 1; nodes == 1 && id <= kMachines; ++id) {
      node(id).configure = [](server::Options& options) {
        options.cluster_id = "grown";
        options.cluster_secret = kClusterSecret;
      };
    }
    declare(members(), first(kMachines));
    elect();
  }

  static Ids first(Endpoint count) {
    Ids ids;
    for (Endpoint id = 1; id <= count; ++id) ids.insert(id);
    return ids;
  }
  // Any `name` leads to the same machines.
  void declare(const Ids& list, const Ids& at, std::string_view name = "node") {
    std::vector<std::string> peers;
    for (const Endpoint id : list) peers.push_back(base::concat(id, "=", name, "-", id, ":7000"));
    for (const Endpoint id : at) node(id).declare(peers);
  }
  const Ids& members() { return simulation().world().members.all; }
  const Ids& voters() { return simulation().world().members.voters; }
  void expect_voters(const Ids& list) {
    EXPECT_TRUE(simulation().run_until(
        [&] {
          return members() == list && voters() == list && simulation().world().members.committed &&
                 list.contains(leader());
        },
        60 * kSecondUs))
        << simulation().world().verdict.text() << simulation().what_is_missing();
  }
  // Longer than any removal waits.
  void expect_no_change() {
    const Ids before = members();
    EXPECT_FALSE(simulation().run_until([&] { return members() != before; }, 15 * kSecondUs));
  }
};

TEST(ScenarioDeclaredTest, TheMembersGrowAndShrinkWithTheList) {
  DeclaredStory story(3);
  EXPECT_EQ(story.client(1).ask({"SET", "k", "v"}), "OK");
  story.declare(DeclaredStory::first(5), DeclaredStory::first(5));
  for (const Endpoint id : {4, 5}) story.start(id);
  story.expect_voters(DeclaredStory::first(5));
  story.hand_over(5);
  story.declare({2, 3, 4}, DeclaredStory::first(5));
  story.run_ms(9000);
  EXPECT_EQ(story.members().size(), 5U) << "a load balancer needs time";
  story.expect_voters({2, 3, 4});
  EXPECT_EQ(story.client(4).ask({"GET", "k"}), "v");
  story.expect_recovery();
}

TEST(ScenarioDeclaredTest, AStaleListAtTheLeaderShrinksNothing) {
  DeclaredStory story(3);
  const Endpoint stale = story.follower();
  DeclaredStory::Ids others = DeclaredStory::first(5);
  others.erase(stale);
  story.declare(DeclaredStory::first(5), others);
  for (const Endpoint id : {4, 5}) story.start(id);
  story.expect_voters(DeclaredStory::first(5));
  story.hand_over(stale);
  story.expect_no_change();
  EXPECT_THAT(story.client(stale).ask({"INFO", "quorum"}),
              testing::HasSubstr("members_wait_reason:only 1 of 5 members"));
  story.expect_recovery();
}

TEST(ScenarioDeclaredTest, ALeaderWithAStaleListMakesWayForAChange) {
  DeclaredStory story(3);
  const Endpoint stale = story.leader();
  story.declare(DeclaredStory::first(4), {story.follower(0), story.follower(1), 4});
  story.start(4);
  story.expect_voters(DeclaredStory::first(4));
  EXPECT_NE(story.leader(), stale);
  story.expect_recovery();
}

TEST(ScenarioDeclaredTest, TwoStaleListsAreNoMajorityOfFiveEvenAmongTheConnected) {
  DeclaredStory story(5);
  if (story.leader() != 1) story.hand_over(1);
  for (const Endpoint id : {4, 5}) story.crash(id);
  story.declare({1, 2, 3}, {1, 2});
  story.expect_no_change();
  story.declare({1, 2, 3}, {3});
  story.expect_voters({1, 2, 3});
  story.expect_recovery();
}

TEST(ScenarioDeclaredTest, AGrowthWhoseNodesNeverStartIsUndone) {
  DeclaredStory story(1);
  EXPECT_EQ(story.client(1).ask({"SET", "k", "v"}), "OK");
  story.declare({1, 2, 3}, {1});
  story.run_ms(1000);
  EXPECT_EQ(cluster_of(*story.node(1).node()).membership().members.size(), 3U);
  story.declare({1}, {1});
  story.run_ms(12'000);
  story.crash(1);
  story.start(1);
  story.wait_for_leader();
  EXPECT_EQ(cluster_of(*story.node(1).node()).membership().members.size(), 1U);
  EXPECT_EQ(story.client(1).ask({"GET", "k"}), "v");
  story.expect_well();
}

TEST(ScenarioDeclaredTest, AnEmptyNodeOutsideItsListFoundsNothingAndJoinsWhenItIsListed) {
  DeclaredStory story(3);
  story.start(4);
  story.expect_no_change();
  EXPECT_THAT(story.client(4).ask({"SET", "k", "v"}), testing::StartsWith("-CLUSTERDOWN"));
  story.declare(DeclaredStory::first(4), DeclaredStory::first(3));
  story.expect_voters(DeclaredStory::first(4));
  story.expect_recovery();
}

TEST(ScenarioDeclaredTest, MemberCommandsMayOnlyLeadToTheList) {
  DeclaredStory story(3);
  ScenarioClient client = story.client(story.follower());
  const auto refused = testing::HasSubstr("change that list on all nodes");
  EXPECT_THAT(client.ask({"MEMBER", "ADD", "4", "node-4:7000"}), refused);
  EXPECT_THAT(client.ask({"MEMBER", "REMOVE", "3"}), refused);
  EXPECT_THAT(client.ask({"MEMBER", "MOVE", "3", "node-4:7000"}), refused);
  story.declare(DeclaredStory::first(4), {story.leader()});
  story.run_ms(100);
  EXPECT_EQ(client.ask({"MEMBER", "ADD", "4", "node-4:7000"}), "OK");
  story.expect_recovery();
}

// One node keeps the first list for good. The others get each new one at random times.
class ScenarioDeclaredSeedTest : public testing::TestWithParam<uint64_t> {
 protected:
  void strike() {
    const auto id = static_cast<Endpoint>(random.between(1, DeclaredStory::kMachines));
    if (random.one_in(3)) {
      story.cut_off(id);
    } else if (random.one_in(2)) {
      story.power_cut(id);
    } else if (const Endpoint leader = story.leader(); leader != 0) {
      story.node(leader).stop_cleanly();
    }
    run_checked(random.between(100'000, 2 * kSecondUs));
    story.simulation().heal();
  }

  // Only nodes that the newest list lacks may leave.
  void run_checked(int64_t us) {
    story.simulation().run_until(
        [this] {
          const bool committed = story.simulation().world().members.committed;
          for (const Endpoint id : list) {
            if (committed && story.members().contains(id)) kept.insert(id);
          }
          EXPECT_TRUE(std::ranges::includes(story.members(), kept));
          return HasFailure();
        },
        us);
  }

  void follow_drawn_lists();

  Random random{GetParam()};
  DeclaredStory story{3, GetParam(), /*clients=*/2};
  DeclaredStory::Ids list, kept;
};

TEST_P(ScenarioDeclaredSeedTest, OnlyUnlistedMembersLeaveAndTheOthersConverge) {
  const auto stale = static_cast<Endpoint>(random.between(1, 3));
  story.node(stale).set_priority(1);  // it leads whenever it can
  story.simulation().start_clients();
  for (int round = 0; round < 2; ++round) {
    list = DeclaredStory::first(DeclaredStory::kMachines);
    for (int64_t left_out = random.between(0, 2); left_out > 0; --left_out) {
      const auto id = static_cast<Endpoint>(random.between(1, DeclaredStory::kMachines));
      if (id != stale) list.erase(id);
    }
    kept.clear();
    for (Endpoint id = 1; id <= DeclaredStory::kMachines; ++id) {
      if (id != stale) story.declare(list, {id});
      strike();
    }
    run_checked(15 * kSecondUs);
    story.expect_voters(list);
    if (story.leader() != stale) story.hand_over(stale);
    run_checked(12 * kSecondUs);
  }
  story.expect_recovery();
}

// Lists may spell every address anew, leave most members out, or have none of them.
void ScenarioDeclaredSeedTest::follow_drawn_lists() {
  story.simulation().start_clients();
  for (int round = 0; round < 2; ++round) {
    const DeclaredStory::Ids members = story.members();
    const bool all_new = members.size() <= 3 && random.one_in(3);
    list.clear();
    for (Endpoint id = 1; id <= DeclaredStory::kMachines; ++id) {
      if (all_new ? !members.contains(id) : random.one_in(2)) list.insert(id);
    }
    // An empty node with a list of one would be a standalone one.
    if (list.size() < 2) list.insert(*members.begin());
    const std::string name = random.pick(std::array{"node", "alias", "other"});
    kept.clear();
    for (const Endpoint id : members) {
      const bool restarts = random.one_in(2);
      if (restarts) story.crash(id);
      story.declare(list, {id}, name);
      if (restarts) story.start(id);
      run_checked(random.between(100'000, 3 * kSecondUs));
    }
    run_checked(3 * kSecondUs);
    ASSERT_NE(story.leader(), 0U);
    for (const Endpoint id : list) {
      if (members.contains(id)) continue;
      story.declare(list, {id}, name);
      story.start(id);
    }
    story.expect_voters(list);
    for (const Endpoint id : members) {
      if (!list.contains(id)) story.crash(id);
    }
  }
  story.expect_recovery();
}

TEST_P(ScenarioDeclaredSeedTest, NoListEndsTheQuorumWhetherItComesLiveOrByRestarts) {
  follow_drawn_lists();
}

class DeclaredCampaignTest : public ScenarioDeclaredSeedTest {};

TEST_P(DeclaredCampaignTest, NoSeedBreaksAPromise) { follow_drawn_lists(); }

INSTANTIATE_TEST_SUITE_P(Seeds, DeclaredCampaignTest, testing::Range<uint64_t>(5, 105));
INSTANTIATE_TEST_SUITE_P(Seeds, ScenarioDeclaredSeedTest, testing::Range<uint64_t>(1, 5));

}  // namespace
}  // namespace kvorum::simulation
