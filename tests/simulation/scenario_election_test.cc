// Elections that must not be won, votes that must not count, leases that must have ended. Each
// scenario is the shortest way to the effect of one planted bug of mutants/.
#include <gtest/gtest.h>

#include "tests/simulation/scenario_support.h"

namespace kvorum::simulation {
namespace {

using replication::Role;
using storage::Term;

void rare_elections(Parameters& parameters) {
  parameters.election_timeout_ms = 1000;
  parameters.heartbeat_ms = 100;
}

TEST(ScenarioElectionTest, AnIsolatedFollowerRaisesNobodysTerm) {
  Scenario story(3);
  story.elect();
  story.run_ms(300);
  const Endpoint leader = story.leader();
  const Term term = replica_of(story, leader).term();
  const Endpoint alone = story.follower();
  story.cut_off(alone);
  story.run_ms(5000);
  EXPECT_EQ(replica_of(story, alone).term(), term);
  story.reconnect();
  story.run_ms(2000);
  EXPECT_EQ(story.leader(), leader);
  EXPECT_EQ(replica_of(story, alone).term(), term);
  story.expect_well();
}

// A partition holds the message back until there is another leader: nobody waits for its target any
// more.
TEST(ScenarioElectionTest, ATimeoutNowOfAnOldTermDeposesNobody) {
  int late = 0;
  for (uint64_t seed = 1; seed <= 12; ++seed) {
    Scenario story(3, [seed](Parameters& parameters) { parameters.seed = seed; });
    story.elect();
    story.run_ms(300);
    const Endpoint old = story.leader(), target = story.follower();
    story.cut_off(old);
    // Nobody writes, so the target has the whole log and is told to campaign at once.
    ASSERT_TRUE(cluster_of(*story.node(old).node())
                    .transfer(storage::NodeId{static_cast<uint16_t>(target)}));
    const auto elected = [&] { return story.leader() != 0 && story.leader() != old; };
    ASSERT_TRUE(step_until(story, elected, 10 * kSecondUs));
    story.run_ms(1000);
    const Endpoint leader = story.leader();
    if (leader == target) continue;
    ++late;
    const Term term = replica_of(story, leader).term();
    story.reconnect();
    story.run_ms(2000);
    EXPECT_EQ(story.leader(), leader);
    EXPECT_EQ(replica_of(story, target).term(), term);
    story.expect_well();
  }
  EXPECT_GT(late, 0);
}

// The voter's disk is stuck when it is asked for its vote. Then it crashes, and another node asks
// for its vote in the same term.
TEST(ScenarioElectionTest, AVoteIsNotSentBeforeItIsOnDisk) {
  int campaigns = 0;
  for (uint64_t seed = 1; seed <= 12; ++seed) {
    Scenario story(3, [seed](Parameters& parameters) { parameters.seed = seed; });
    story.elect();
    story.run_ms(300);
    const Endpoint old = story.leader(), voter = story.follower(0), candidate = story.follower(1);
    story.cut_off(old);
    story.node(voter).stick_disk(story.simulation().world().now_us() + 60 * kSecondUs);
    const auto asked = [&] {
      return replica_of(story, candidate).role() == Role::kCandidate &&
             replica_of(story, voter).hard_state().voted_for.value() == candidate;
    };
    if (!step_until(story, asked, 2 * kSecondUs)) continue;
    ++campaigns;
    story.run_ms(20);  // a vote that was sent has arrived by now
    story.crash(voter);
    story.node(voter).heal_disk();
    story.power_cut(candidate);
    story.reconnect();
    story.start(voter);
    const auto elected = [&] { return story.leader() == old || story.leader() == voter; };
    EXPECT_TRUE(step_until(story, elected, 10 * kSecondUs));
    story.run_ms(1000);
    story.expect_well();
  }
  EXPECT_GT(campaigns, 0);
}

// The leader's lease counts on a follower that restarts. A third node, which does not hear the
// leader, asks that follower for its vote.
TEST(ScenarioElectionTest, ARestartedNodeVotesForNobodyDuringALease) {
  for (int64_t offset_ms = 0; offset_ms < 600; offset_ms += 25) {
    Scenario story(3, with_leases);
    story.elect();
    // Waits until all nodes have the digest record: then nothing is written any more, and the
    // rival's log is as good as any.
    story.run_ms(2000);
    const Endpoint leader = story.leader(), witness = story.follower(0), rival = story.follower(1);
    cut_off(story, leader, rival);
    story.run_ms(1000 + offset_ms);
    ASSERT_EQ(story.leader(), leader);
    story.crash(witness);
    cut_off(story, leader, witness);
    story.start(witness);
    const auto two_may_answer = [&] {
      const int64_t now_us =
          story.node(leader).clock().monotonic_us(story.simulation().world().now_us());
      const bool lease =
          story.node(leader).leads() && replica_of(story, leader).reads_until_us() >= now_us;
      return lease && story.node(rival).leads() && replica_of(story, rival).settled();
    };
    EXPECT_FALSE(step_until(story, two_may_answer, 2 * kSecondUs)) << "offset " << offset_ms;
    EXPECT_TRUE(story.node(rival).leads() || story.node(witness).leads());
    story.expect_well();
  }
}

// Heartbeats and their answers are slow. Then the leader's messages stop arriving, but for a while
// it still receives older answers.
TEST(ScenarioElectionTest, ALeaseBeginsWhenTheHeartbeatIsSent) {
  int overlaps = 0;
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    Scenario story(3, [seed](Parameters& parameters) {
      rare_elections(parameters);
      with_leases(parameters);
      parameters.seed = seed;
    });
    story.elect();
    story.run_ms(500);
    const Endpoint old = story.leader();
    network_of(story).slow_down(old, 400'000);
    story.run_ms(5000);
    if (story.leader() != old) continue;
    const Endpoint followers[] = {story.follower(0), story.follower(1)};
    for (const Endpoint follower : followers) network_of(story).block(old, follower);
    Endpoint rival = 0;
    const auto elected = [&] {
      for (const Endpoint follower : followers) {
        if (story.node(follower).leads() && replica_of(story, follower).settled()) rival = follower;
      }
      return rival != 0;
    };
    ASSERT_TRUE(step_until(story, elected, 10 * kSecondUs));
    overlaps += story.node(old).leads();
    const int64_t now_us =
        story.node(old).clock().monotonic_us(story.simulation().world().now_us());
    EXPECT_LT(replica_of(story, old).reads_until_us(), now_us) << "seed " << seed;
    story.expect_well();
  }
  EXPECT_GT(overlaps, 0);
}

// A vote arrives only when its candidate already campaigns in the next term, in which the voter
// votes for another node.
TEST(ScenarioElectionTest, AVoteCountsInItsTermOnly) {
  int again = 0;
  for (uint64_t seed = 1; seed <= 40; ++seed) {
    Scenario story(3, [seed](Parameters& parameters) {
      rare_elections(parameters);
      parameters.seed = seed;
    });
    story.elect();
    story.run_ms(500);
    const Endpoint third = story.leader(), candidate = story.follower(0), voter = story.follower(1);
    story.power_cut(third);
    const auto campaigns = [&] { return replica_of(story, candidate).role() == Role::kCandidate; };
    const auto granted = [&] {
      return campaigns() && replica_of(story, voter).hard_state().voted_for.value() == candidate;
    };
    if (!step_until(story, granted, 5 * kSecondUs)) continue;
    const Term first = replica_of(story, candidate).term();
    network_of(story).slow_down(voter, 2'400'000);
    story.run_ms(50);
    network_of(story).slow_down(voter, 0);
    // The third node agrees to a campaign in the next term, though the voter cannot be asked.
    cut_off(story, voter, third);
    story.start(third);
    const auto campaigns_again = [&] {
      return campaigns() && replica_of(story, candidate).term() == first.next();
    };
    if (!step_until(story, campaigns_again, 4 * kSecondUs)) continue;
    ++again;
    story.reconnect();
    network_of(story).block(candidate, voter);
    cut_off(story, candidate, third);
    story.run_ms(10'000);
    story.expect_well();
  }
  EXPECT_GT(again, 0);
}

// Two nodes had an acknowledged record. One is wiped, the other one is down: the third, which lacks
// the record, must not become leader by the wiped node's vote.
TEST(ScenarioElectionTest, AWipedNodeHasNoVote) {
  Scenario story(3);
  story.elect();
  story.run_ms(300);
  const Endpoint leader = story.leader(), wiped = story.follower(0), behind = story.follower(1);
  story.cut_off(behind);
  EXPECT_EQ(story.client(leader).ask({"SET", "key", "value"}), "OK");
  story.run_ms(200);
  story.power_cut(leader);  // none of its messages is on its way any more
  story.wipe(wiped);
  story.reconnect();
  ASSERT_LT(log_of(story, behind).last().lsn.value(), story.simulation().logs().committed());
  story.start(wiped);
  story.run_ms(10'000);
  EXPECT_EQ(story.leader(), 0u) << "elected without an acknowledged record";
  story.start(leader);
  story.wait_for_leader();
  EXPECT_EQ(story.client(story.leader()).ask({"GET", "key"}), "value");
  story.expect_recovery();
}

// As in a rolling restart that is done quickly: the leader and a follower have only just started.
TEST(ScenarioElectionTest, NodesThatHaveJustStartedVoteInAHandOver) {
  Scenario story(3);
  story.elect();
  story.run_ms(2000);
  const Endpoint steady = story.leader(), first = story.follower(0), second = story.follower(1);
  for (const Endpoint each : {first, second}) {
    story.crash(each);
    story.start(each);
  }
  story.run_ms(100);
  for (const auto& [from, to] : {std::pair(steady, first), std::pair(first, steady)}) {
    EXPECT_EQ(story.client(from).ask({"FAILOVER", "TO", base::concat("node-", to), "7000"}), "OK");
    story.run_ms(50);
    EXPECT_TRUE(story.node(to).leads());
  }
  story.expect_recovery();
}

// The target's disk is slow: it answers, but has none of the new records on disk.
TEST(ScenarioElectionTest, WritesGoOnWhileTheTargetOfAHandOverCannotCatchUp) {
  Scenario story(3);
  story.elect();
  story.run_ms(300);
  const Endpoint old = story.leader(), lagging = story.follower(0), third = story.follower(1);
  story.node(lagging).stick_disk(story.simulation().world().now_us() + 5 * kSecondUs);
  ScenarioClient at_leader = story.client(old), at_follower = story.client(third);
  EXPECT_EQ(at_leader.ask({"SET", "at-leader", "0"}), "OK");
  const std::string host = base::concat("node-", lagging);
  EXPECT_EQ(at_leader.ask({"FAILOVER", "TO", host, "7000", "TIMEOUT", "4000"}), "OK");
  for (int i = 1; i <= 20; ++i) {
    EXPECT_EQ(at_leader.ask({"INCR", "at-leader"}, 500), std::to_string(i));
    EXPECT_EQ(at_follower.ask({"INCR", "at-follower"}, 500), std::to_string(i));
    story.run_ms(100);
  }
  EXPECT_EQ(story.leader(), old);
  story.expect_recovery();
}

// The client's node forwards WATCH to one leader and EXEC to the next one.
TEST(ScenarioElectionTest, ExecAnswersNilIfTheNextLeaderHasChangedTheKey) {
  Scenario story(3);
  story.elect();
  story.run_ms(300);
  const Endpoint old = story.leader();
  const Endpoint between = story.follower(0), next = story.follower(1);
  ScenarioClient client = story.client(between);
  EXPECT_EQ(client.ask({"WATCH", "key"}), "OK");
  EXPECT_EQ(client.ask({"GET", "key"}), "nil");
  story.node(old).post([&] {
    cluster_of(*story.node(old).node()).transfer(storage::NodeId{static_cast<uint16_t>(next)});
  });
  ASSERT_TRUE(step_until(
      story, [&] { return story.leader() == next; }, 5 * kSecondUs));
  story.run_ms(500);
  EXPECT_EQ(story.client(next).ask({"SET", "key", "of another client"}), "OK");
  EXPECT_EQ(client.ask({"MULTI"}), "OK");
  EXPECT_EQ(client.ask({"SET", "key", "of this one"}), "QUEUED");
  EXPECT_EQ(client.ask({"EXEC"}), "nil");
  EXPECT_EQ(client.ask({"GET", "key"}), "of another client");
  story.expect_recovery();
}

// TIMEOUT-NOW and replies come on different connections. So the answer to WATCH may arrive from the
// deposed leader when the client's own node has become the leader. That node has not seen what
// changed the key in between.
TEST(ScenarioElectionTest, ExecAnswersNilIfWatchIsAnsweredAfterBecomingLeader) {
  Scenario story(3, rare_elections);
  story.elect();
  story.run_ms(500);
  const Endpoint old = story.leader(), asked = story.follower(0), between = story.follower(1);
  ScenarioClient client = story.client(asked);
  const auto make_leader = [&](Endpoint next) {
    const Endpoint leader = story.leader();
    story.node(leader).post([&story, leader, next] {
      cluster_of(*story.node(leader).node()).transfer(storage::NodeId{static_cast<uint16_t>(next)});
    });
    return step_until(
        story, [&] { return story.leader() == next && replica_of(story, next).settled(); },
        kSecondUs / 2);
  };
  network_of(story).block(old, asked);
  client.send({"WATCH", "key"});
  // The log cannot tell its outcome, so both answers are awaited from the old leader.
  EXPECT_EQ(client.ask({"MEMBER", "UPGRADE"}, 50), "silence");
  ASSERT_TRUE(make_leader(between));
  EXPECT_EQ(story.client(between).ask({"SET", "key", "of another client"}), "OK");
  ASSERT_TRUE(make_leader(asked));
  story.reconnect();
  EXPECT_EQ(client.answer(), "OK");
  EXPECT_EQ(client.answer(), "OK");
  EXPECT_EQ(client.ask({"MULTI"}), "OK");
  EXPECT_EQ(client.ask({"SET", "key", "of this one"}), "QUEUED");
  EXPECT_EQ(client.ask({"EXEC"}), "nil");
  EXPECT_EQ(client.ask({"GET", "key"}), "of another client");
  story.expect_recovery();
}

}  // namespace
}  // namespace kvorum::simulation
