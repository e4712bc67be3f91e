// How long replies wait where syncs are slow, in virtual time.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <string>
#include <vector>

#include "server/engine/persistence/persistence.h"
#include "tests/simulation/scenario_support.h"

namespace kvorum::simulation {
namespace {

class ScenarioWaitsTest : public testing::Test {
 protected:
  // A write waits for the sync that is under way, and for its own. A slow one takes up to 220 ms.
  static constexpr int64_t kTwoSlowSyncsUs = 450'000;

  void SetUp() override {
    story.elect();
    leader = story.leader();
    story.run_ms(500);
  }
  int64_t now_us() { return story.simulation().world().now_us(); }
  void slow_down_disk(Endpoint id) { story.node(id).slow_disk(250, INT64_MAX); }

  // Sends 2,000 writes a second, each in a turn of its own, and returns the longest wait.
  int64_t longest_wait_of_independent_writes_us() {
    ScenarioClient client = story.client(leader);
    std::deque<int64_t> sent_us;
    int64_t longest_us = 0;
    client.listen([&](const std::string& reply) {
      EXPECT_EQ(reply, "OK");
      longest_us = std::max(longest_us, now_us() - sent_us.front());
      sent_us.pop_front();
    });
    for (int i = 0; i < 2000; ++i) {
      sent_us.push_back(now_us());
      client.send({"SET", "k", "v"});
      story.simulation().run_for(500);
    }
    EXPECT_TRUE(step_until(
        story, [&] { return sent_us.empty(); }, 10 * kSecondUs));
    client.listen(nullptr);
    return longest_us;
  }

  // Whether reading each of the two keys waits for the commit of `removal`.
  std::string reads_after(const std::vector<std::string>& removal) {
    ScenarioClient writer = story.client(leader), of_removed = story.client(leader),
                   of_other = story.client(leader);
    // The checkers allow no flush or swap of database 0.
    for (auto* each : {&writer, &of_removed, &of_other})
      EXPECT_EQ(each->ask({"SELECT", "1"}), "OK");
    EXPECT_EQ(writer.ask({"RPUSH", "k", "v"}), "1");
    for (int n = 0; n < 2; ++n) story.node(story.follower(n)).stick_disk(now_us() + 500'000);
    writer.send(removal);
    story.run_ms(30);
    const std::string removed = of_removed.ask({"EXISTS", "k"}, 100);
    const std::string other = of_other.ask({"EXISTS", "other"}, 100);
    if (removed == "silence") {
      EXPECT_EQ(of_removed.answer(), "0");
    }
    story.run_ms(1000);
    return removed + " " + other;
  }

  Scenario story{3, [](Parameters& parameters) {
                   parameters.segment_bytes = 16 << 20;
                   parameters.snapshot_wal_bytes = 0;
                 }};
  Endpoint leader = 0;
};

TEST_F(ScenarioWaitsTest, AMissWaitsForARemovalOfItsKeyOnly) {
  EXPECT_EQ(reads_after({"DEL", "k"}), "silence 0");
  EXPECT_EQ(reads_after({"LPOP", "k"}), "silence 0");
  EXPECT_EQ(reads_after({"PEXPIRE", "k", "1"}), "silence 0");
  EXPECT_EQ(reads_after({"FLUSHDB"}), "silence silence");
  EXPECT_EQ(reads_after({"SWAPDB", "1", "2"}), "silence silence");
  story.expect_recovery();
}

// redis-py sends SCRIPT EXISTS before each pipeline that has a script.
TEST_F(ScenarioWaitsTest, QuestionsAboutScriptsWaitOnlyForChangesOfScripts) {
  using Words = std::vector<std::string>;
  const auto waits_for = [&](const Words& question, const Words& write) {
    ScenarioClient writer = story.client(leader), reader = story.client(leader);
    for (int n = 0; n < 2; ++n) story.node(story.follower(n)).stick_disk(now_us() + 500'000);
    writer.send(write);
    story.run_ms(30);
    reader.send(question);
    const bool waits = reader.answer(100) == "silence";
    story.run_ms(1000);
    return waits;
  };
  const Words exists = {"SCRIPT", "EXISTS", "e0e1f9fabfc9d4800c877a703b823ac0578ff8db"};
  const Words list = {"FUNCTION", "LIST"};
  EXPECT_EQ(story.client(leader).ask({"EVAL", "return 1", "0"}), "1");
  EXPECT_FALSE(waits_for(exists, {"SET", "k", "v"}));
  EXPECT_TRUE(waits_for(exists, {"SCRIPT", "FLUSH"}));
  EXPECT_TRUE(waits_for(exists, {"SCRIPT", "LOAD", "return 1"}));
  EXPECT_TRUE(waits_for(
      list, {"FUNCTION", "LOAD", "#!lua name=a\nredis.register_function('f', function() end)"}));
  EXPECT_FALSE(waits_for(list, {"DEL", "k"}));
  EXPECT_TRUE(waits_for(list, {"FUNCTION", "FLUSH"}));
  story.expect_recovery();
}

TEST_F(ScenarioWaitsTest, IndependentWritesDoNotQueueUp) {
  for (Endpoint id = 1; id <= 3; ++id) slow_down_disk(id);
  EXPECT_LT(longest_wait_of_independent_writes_us(), kTwoSlowSyncsUs);
  story.expect_recovery();
}

TEST_F(ScenarioWaitsTest, ASlowFollowerKeepsUpWithLargerBatches) {
  slow_down_disk(story.follower(0));
  EXPECT_LT(longest_wait_of_independent_writes_us(), 20'000);
  story.crash(story.follower(1));
  EXPECT_EQ(story.client(leader).ask({"SET", "k", "w"}, kTwoSlowSyncsUs / 1000), "OK");
  story.expect_recovery();
}

TEST_F(ScenarioWaitsTest, MembersTakeTurnsWithTimedSnapshots) {
  ScenarioClient client = story.client(leader);
  for (Endpoint id = 1; id <= 3; ++id) {
    slow_down_disk(id);
    story.node(id).set_option("snapshot-changes", "1");
    story.node(id).set_option("snapshot-interval", "2");
  }
  for (uint64_t round = 1; round <= 3; ++round) {
    ASSERT_EQ(client.ask({"INCR", "n"}), std::to_string(round));
    int most_at_once = 0;
    const auto all_have_one = [&] {
      int writing = 0, done = 0;
      for (const auto& each : story.simulation().nodes()) {
        writing += each->node()->persistence().writes_snapshot() ? 1 : 0;
        done += each->node()->persistence().figures().snapshots_taken >= round ? 1 : 0;
      }
      most_at_once = std::max(most_at_once, writing);
      return done == 3;
    };
    EXPECT_TRUE(step_until(story, all_have_one, 5 * kSecondUs));
    EXPECT_EQ(most_at_once, 1);
  }
  story.expect_recovery();
}

TEST_F(ScenarioWaitsTest, AReadAtAFollowerDoesNotWaitForThatFollowersDisk) {
  ScenarioClient writer = story.client(leader), reader = story.client(story.follower());
  story.node(story.follower()).stick_disk(now_us() + kSecondUs);
  EXPECT_EQ(writer.ask({"SET", "k", "v"}, 20), "OK");
  EXPECT_EQ(reader.ask({"GET", "k"}, 20), "v");
  story.expect_recovery();
}

TEST_F(ScenarioWaitsTest, ASessionReadDoesNotWaitForThatFollowersDisk) {
  ScenarioClient client = story.client(story.follower());
  EXPECT_EQ(client.ask({"CLIENT", "CONSISTENCY", "session"}), "OK");
  story.node(story.follower()).stick_disk(now_us() + kSecondUs);
  EXPECT_EQ(client.ask({"SET", "k", "v"}, 20), "OK");
  EXPECT_EQ(client.ask({"GET", "k"}, 20), "v");
  story.expect_recovery();
}

// The former leader rejects the third leader's first append. Its disk holds that rejection back, so
// the lost record is still in its log when the read index arrives.
TEST_F(ScenarioWaitsTest, AReadIndexCommitsNoRecordThatTheLeaderLacks) {
  const Endpoint old = leader;
  story.cut_off(old);
  EXPECT_EQ(story.client(old).ask({"SET", "k", "lost"}, 20), "silence");
  ASSERT_TRUE(step_until(
      story, [&] { return story.leader() != 0 && story.leader() != old; }, 2 * kSecondUs));
  const Endpoint second = story.leader(), third = other_than(old, second);
  EXPECT_EQ(story.client(second).ask({"SET", "other", "new"}), "OK");
  story.run_ms(500);
  story.hand_over(third);
  story.wait_for_leader();

  story.node(old).stick_disk(now_us() + 4 * kSecondUs);
  network_of(story).partition_anew([&] { cut_off(story, old, second); });
  const server::Cluster& at_old = cluster_of(*story.node(old).node());
  const storage::NodeId leader_id = replica_of(story, third).id();
  const auto follows_third = [&] {
    return at_old.leader() == leader_id && at_old.ready_link(leader_id) != nullptr &&
           !at_old.outage();
  };
  ASSERT_TRUE(step_until(story, follows_third, 3 * kSecondUs));
  EXPECT_EQ(story.client(old).ask({"GET", "other"}), "new");
  story.expect_recovery();
}

// The index covers a write that was answered early, and the leader steps down before its commit.
TEST(ScenarioRefusedReadIndexTest, ItCommitsNothing) {
  Scenario story(5);
  story.elect();
  story.run_ms(500);
  const Endpoint leader = story.leader(), follower = story.follower();
  ScenarioClient writer = story.client(leader), reader = story.client(follower);
  EXPECT_EQ(writer.ask({"CLIENT", "QUORUM", "1"}), "OK");
  for (int n = 1; n < 4; ++n) {
    cut_off(story, leader, story.follower(n));
    cut_off(story, follower, story.follower(n));
  }
  EXPECT_EQ(writer.ask({"SET", "k", "lost"}, 20), "OK");
  const storage::Lsn lost = log_of(story, leader).last().lsn;
  EXPECT_EQ(reader.ask({"GET", "k"}, 20), "silence");
  story.run_ms(1000);
  EXPECT_FALSE(story.node(leader).leads());
  EXPECT_LT(log_of(story, follower).commit().lsn, lost);
  story.expect_recovery();
}

TEST_F(ScenarioWaitsTest, WatchAtAFollowerWaitsForItsOwnKeysOnly) {
  ScenarioClient writer = story.client(leader), watcher = story.client(story.follower());
  for (int n = 0; n < 2; ++n) story.node(story.follower(n)).stick_disk(now_us() + 200'000);
  EXPECT_EQ(writer.ask({"SET", "k", "new"}, 20), "silence");
  EXPECT_EQ(watcher.ask({"WATCH", "other"}, 20), "OK");
  EXPECT_EQ(watcher.ask({"WATCH", "k"}), "OK");
  EXPECT_EQ(watcher.ask({"GET", "k"}), "new");
  story.expect_recovery();
}

TEST_F(ScenarioWaitsTest, ClientsThatWatchOneKeyTakeTurns) {
  EXPECT_EQ(story.client(leader).ask({"SET", "n", "0"}), "OK");
  for (Endpoint id = 1; id <= 3; ++id) story.node(id).slow_disk(20, INT64_MAX);
  std::vector<ScenarioClient> clients;
  for (Endpoint i = 0; i < 8; ++i) clients.push_back(story.client(1 + i % 3));
  std::vector<int> wins(clients.size());
  int tries = 0, successes = 0;
  for (size_t i = 0; i < clients.size(); ++i) {
    clients[i].listen([&, i, replies = 0](const std::string& reply) mutable {
      ScenarioClient& client = clients[i];
      const int step = replies++ % 5;
      if (step == 0) client.send({"GET", "n"});
      if (step == 1) {
        client.send({"MULTI"});
        client.send({"SET", "n", std::to_string(std::stoi(reply) + 1)});
        client.send({"EXEC"});
      }
      if (step != 4) return;
      wins[i] += reply == "[OK]" ? 1 : 0;
      successes += reply == "[OK]" ? 1 : 0;
      if (++tries < 200) client.send({"WATCH", "n"});
    });
    clients[i].send({"WATCH", "n"});
  }
  story.run_ms(10'000);
  EXPECT_EQ(story.client(leader).ask({"GET", "n"}), std::to_string(successes));
  EXPECT_GT(successes, 180);
  EXPECT_GT(std::ranges::min(wins), 10);
  story.expect_recovery();
}

TEST_F(ScenarioWaitsTest, WatchersThatDoNotConflictDoNotTakeTurns) {
  ScenarioClient writer = story.client(leader), first = story.client(leader);
  std::vector others = {story.client(leader), story.client(leader), story.client(leader)};
  for (int n = 0; n < 2; ++n) story.node(story.follower(n)).stick_disk(now_us() + 200'000);
  EXPECT_EQ(writer.ask({"SET", "k", "v"}, 10), "silence");
  EXPECT_EQ(first.ask({"WATCH", "quiet", "k"}, 10), "silence");
  EXPECT_EQ(story.client(leader).ask({"WATCH", "quiet"}, 10), "OK");
  for (ScenarioClient& each : others) EXPECT_EQ(each.ask({"WATCH", "k"}, 10), "silence");
  // Their replies wait for the commit in any case, but INFO shows who watches already.
  const auto clients = [&] { return story.client(leader).ask({"INFO", "clients"}); };
  EXPECT_THAT(clients(), testing::HasSubstr("watching_clients:2\r\n"));
  first.send({"MULTI"});
  first.send({"INCR", "quiet"});
  EXPECT_EQ(first.ask({"EXEC"}, 10), "silence");
  EXPECT_THAT(clients(), testing::HasSubstr("watching_clients:4\r\n"));
  for (ScenarioClient& each : others) EXPECT_EQ(each.answer(), "OK");
  story.expect_recovery();
}

TEST_F(ScenarioWaitsTest, AClientThatDoesNotUseItsTurnToWatchLosesIt) {
  ScenarioClient writer = story.client(leader), idle = story.client(leader),
                 next = story.client(leader);
  for (int n = 0; n < 2; ++n) story.node(story.follower(n)).stick_disk(now_us() + 200'000);
  EXPECT_EQ(writer.ask({"SET", "k", "v"}, 20), "silence");
  EXPECT_EQ(idle.ask({"WATCH", "k"}, 20), "silence");
  EXPECT_EQ(next.ask({"WATCH", "k"}, 20), "silence");
  EXPECT_THAT(story.client(leader).ask({"INFO", "clients"}),
              testing::HasSubstr("watching_clients:1\r\n"));
  EXPECT_EQ(idle.answer(), "OK");
  EXPECT_EQ(next.answer(30), "OK");
  story.expect_recovery();
}

TEST_F(ScenarioWaitsTest, AReadAtADistantFollowerTakesOneRoundTrip) {
  const Endpoint distant = story.follower();
  network_of(story).set_distance([distant](Endpoint from, Endpoint to) {
    return std::max(from, to) <= 3 && (from == distant || to == distant) ? 20'000 : 0;
  });
  ScenarioClient writer = story.client(leader), first = story.client(distant),
                 second = story.client(distant);
  EXPECT_EQ(first.ask({"GET", "k"}), "nil");
  first.send({"GET", "k"});
  story.run_ms(22);  // the leader has answered that request
  writer.send({"SET", "k", "new"});
  story.run_ms(5);
  EXPECT_EQ(writer.answer(0), "OK");
  const int64_t sent_us = now_us();
  std::string seen;
  second.listen([&](const std::string& reply) { seen = reply; });
  second.send({"GET", "k"});
  EXPECT_TRUE(step_until(
      story, [&] { return !seen.empty(); }, kSecondUs));
  EXPECT_EQ(seen, "new");
  EXPECT_LT(now_us() - sent_us, 45'000);
  story.expect_recovery();
}

TEST_F(ScenarioWaitsTest, AForwardedWriteIsAnsweredAsSoonAsTheLogHasItsReply) {
  const Endpoint asked = story.follower();
  ScenarioClient client = story.client(asked);
  EXPECT_EQ(client.ask({"INCR", "n"}), "1");
  network_of(story).block(leader, asked);
  client.send({"INCR", "n"});
  story.run_ms(20);
  story.power_cut(leader);
  story.wait_for_leader();
  EXPECT_EQ(client.answer(100), "2");
  EXPECT_EQ(client.ask({"GET", "n"}), "2");
  story.expect_recovery();
}

TEST(ScenarioFullLogTest, ALongPipelineStarvesNoOtherWriter) {
  Scenario story(3, [](Parameters& parameters) {
    parameters.max_uncommitted_bytes = 2 << 10;
    parameters.sync_us = 10'000;
  });
  story.elect();
  story.run_ms(500);
  ScenarioClient loader = story.client(story.leader());
  ScenarioClient near = story.client(story.leader()), far = story.client(story.follower());
  int loaded = 0;
  loader.listen([&](const std::string&) { ++loaded; });
  constexpr int kWrites = 5000;
  for (int i = 0; i < kWrites; ++i) loader.send({"SET", "k", "v"});
  story.run_ms(100);
  for (int i = 1; i <= 3; ++i) {
    EXPECT_EQ(near.ask({"INCR", "near"}, 500), std::to_string(i));
    EXPECT_EQ(far.ask({"INCR", "far"}, 500), std::to_string(i));
  }
  EXPECT_GT(loaded, 0);
  EXPECT_LT(loaded, kWrites) << "the log was not full all the time";
  loader.listen(nullptr);
  story.expect_well();
}

}  // namespace
}  // namespace kvorum::simulation
