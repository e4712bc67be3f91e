// Regions that write shared keys at once, and merge what they have missed.
#include <gmock/gmock.h>

#include <string>

#include "server/regions/merge/own_writes.h"
#include "tests/simulation/regions/region_scenario.h"

namespace kvorum::simulation {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

TEST(RegionMergingTest, LocalWritesGoOnDuringACutAndAreAllKept) {
  RegionScenario story({1, 1});
  story.form();
  story.isolate(kB);
  EXPECT_EQ(story.ask(kA, "INCRBY n 3"), "3");
  EXPECT_EQ(story.ask(kA, "RPUSH list first"), "1");
  EXPECT_EQ(story.ask(kA, "SET name lost"), "OK");
  story.run_ms(3000);
  EXPECT_EQ(story.ask(kB, "INCRBY n 4"), "4");
  EXPECT_EQ(story.ask(kB, "RPUSH list second"), "1");
  EXPECT_EQ(story.ask(kB, "SET name won"), "OK");
  story.expect_agreement();
  EXPECT_EQ(story.ask(kA, "MGET n name"), "[7 won]");
  EXPECT_EQ(story.ask(kB, "LRANGE list 0 -1"), "[first second]");
  EXPECT_EQ(story.figures(kB).conflicts, 1u);
  EXPECT_THAT(story.ask(kB, "REGION CONFLICTS"), HasSubstr("value lost"));
}

TEST(RegionMergingTest, WritesThatChangeNothingLocallyWinAgainstEarlierOnes) {
  RegionScenario story({1, 1});
  story.form();
  EXPECT_EQ(story.ask(kA, "SADD set stays"), "1");
  EXPECT_EQ(story.await(kB, "SCARD set", "1"), "1");
  story.isolate(kB);
  EXPECT_EQ(story.ask(kA, "SREM set stays"), "1");
  EXPECT_EQ(story.ask(kA, "SADD set goes"), "1");
  EXPECT_EQ(story.ask(kA, "SET key goes"), "OK");
  story.run_ms(100);
  EXPECT_EQ(story.ask(kB, "SADD set stays"), "0");
  EXPECT_EQ(story.ask(kB, "SREM set goes"), "0");
  EXPECT_EQ(story.ask(kB, "DEL key"), "0");
  story.expect_agreement();
  EXPECT_EQ(story.ask(kA, "SMEMBERS set"), "[stays]");
  EXPECT_EQ(story.ask(kA, "GET key"), "nil");
}

TEST(RegionMergingTest, EqualValuesThatAreWrittenAtOnceAreNoConflict) {
  RegionScenario story({1, 1});
  story.form();
  story.isolate(kB);
  for (const size_t site : {kA, kB}) {
    EXPECT_EQ(story.ask(site, "SET string same"), "OK");
    EXPECT_EQ(story.ask(site, "SADD set same"), "1");
    EXPECT_EQ(story.ask(site, "SUNIONSTORE union set"), "1");
    story.run_ms(100);
  }
  story.expect_agreement();
  EXPECT_EQ(story.ask(kA, "REGION CONFLICTS"), "[]");
}

TEST(RegionMergingTest, EqualScoresInALargeSortedSetAreNoConflict) {
  RegionScenario story({1, 1});
  story.form();
  const std::string padding(100, 'm');
  for (int i = 0; i < 40; ++i) story.ask(kA, base::concat("ZADD z ", i, " ", i, padding));
  story.expect_agreement();
  story.isolate(kB);
  for (const size_t site : {kA, kB}) {
    EXPECT_EQ(story.ask(site, "ZADD z 20.5 7" + padding), "0");
    story.run_ms(100);
  }
  story.expect_agreement();
  EXPECT_EQ(story.ask(kA, "REGION CONFLICTS"), "[]");
}

TEST(RegionMergingTest, AChangeAfterAnOverwriteThatItHasNotSeenIsKeptAndListedAsRebased) {
  RegionScenario story({1, 1});
  story.form();
  story.isolate(kB);
  EXPECT_EQ(story.ask(kA, "SET n 100"), "OK");
  story.run_ms(100);
  EXPECT_EQ(story.ask(kB, "INCR n"), "1");
  story.expect_agreement();
  EXPECT_EQ(story.ask(kA, "GET n"), "101");
  EXPECT_THAT(story.ask(kA, "REGION CONFLICTS"), HasSubstr("reason rebased"));
}

TEST(RegionMergingTest, ARefusalOfAChangeThatWasOverwrittenSinceIsNoConflict) {
  using storage::Hlc;
  server::OwnWrites writes(storage::RegionId{1}, /*hash_seed=*/0);
  const storage::SharedChange append{.kind = storage::ChangeKind::kAppend, .effect = {.key = "k"}};
  writes.stage(append);
  writes.add_staged(Hlc{10});
  storage::RegionRecord winner;
  winner.origin = storage::RegionId{2};
  winner.stamp = Hlc{20};
  writes.note_arrived({.kind = storage::ChangeKind::kOverwrite, .effect = {.key = "k"}}, winner,
                      [](const storage::Row*, Hlc) {});
  writes.stage(append);
  writes.add_staged(Hlc{30});
  EXPECT_FALSE(writes.take_refused(0, "k", Hlc{10}));
  EXPECT_TRUE(writes.take_refused(0, "k", Hlc{30}));
}

// Region a is cut off, and opens a window of a rate limiter that then ends.
void open_unseen_window(RegionScenario& story) {
  story.form();
  story.isolate(kA);
  EXPECT_EQ(story.ask(kA, "INCR k"), "1");
  EXPECT_EQ(story.ask(kA, "EXPIRE k 3"), "1");
  story.run_ms(5000);
}

void expect_lasting_counter(RegionScenario& story, const std::string& value) {
  story.expect_agreement();
  story.run_ms(5000);
  for (const size_t site : {kA, kB, kC}) {
    EXPECT_EQ(story.ask(site, "GET k"), value);
    EXPECT_EQ(story.ask(site, "TTL k"), "-1");
  }
}

TEST(RegionMergingTest, ACounterThatAThirdRegionHasOverwrittenGetsNoExpiryOfAnEarlierWindow) {
  for (const std::string_view overwrite : {"SET k 500", "SET k 500 KEEPTTL", "DEL k"}) {
    for (const bool restarts : {false, true}) {
      SCOPED_TRACE(overwrite);
      RegionScenario story({1, 1, 1});
      open_unseen_window(story);
      story.ask(kB, overwrite);
      story.run_ms(1000);
      const std::string value = overwrite == "DEL k" ? "1" : "501";
      EXPECT_EQ(story.ask(kC, "INCR k"), value);
      if (restarts) story.fail_over(kC);
      story.run_ms(3000);
      expect_lasting_counter(story, value);
    }
  }
}

TEST(RegionMergingTest, ACounterGetsNoExpiryWhileAnOverwriteMayBeOnItsWay) {
  RegionScenario story({1, 1, 1});
  open_unseen_window(story);
  EXPECT_EQ(story.ask(kA, "SET arrived 1"), "OK");
  story.isolate(kB);
  story.run_ms(5000);  // its links end: an open one would deliver the SET at reconnect()
  EXPECT_EQ(story.ask(kB, "SET k 500"), "OK");
  story.run_ms(100);
  EXPECT_EQ(story.ask(kC, "INCR k"), "1");
  story.reconnect();
  story.isolate(kB);
  EXPECT_EQ(story.await(kC, "GET arrived", "1"), "1");
  story.run_ms(300);
  ASSERT_EQ(story.ask(kC, "GET k"), "1") << "the SET has to be on its way still";
  expect_lasting_counter(story, "501");
}

TEST(RegionMergingTest, OverwritesOfOtherKeysDoNotKeepACounterFromItsExpiry) {
  using storage::ChangeKind;
  using storage::Hlc;
  server::OwnWrites writes(storage::RegionId{1}, /*hash_seed=*/0);
  writes.stage({.kind = ChangeKind::kAdd, .effect = {.key = "k", .value = "1"}});
  writes.add_staged(Hlc{30});
  storage::RegionRecord window, later;
  window.origin = storage::RegionId{2};
  window.stamp = Hlc{10};
  later.origin = storage::RegionId{3};
  later.stamp = Hlc{20};
  for (int i = 0; i < 500'000; ++i) {
    const std::string key = std::to_string(i);
    writes.note_arrived({.kind = ChangeKind::kOverwrite, .effect = {.key = key, .value = "1"}},
                        later, [](const storage::Row*, Hlc) {});
  }
  EXPECT_TRUE(writes.changed_in_part(0, "k", window));
  for (int i = 0; i < 1000; ++i) EXPECT_FALSE(writes.forget_some(Hlc{0}, /*max_bytes=*/1024));
  EXPECT_LE(writes.memory_bytes(), 2048u);
  EXPECT_TRUE(writes.changed_in_part(0, "k", window));
}

TEST(RegionMergingTest, ACounterThatHasMissedItsExpiryGetsOneAmongThreeRegions) {
  RegionScenario story({1, 1, 1});
  open_unseen_window(story);
  EXPECT_EQ(story.ask(kC, "INCR k"), "1");
  story.expect_agreement();
  EXPECT_EQ(story.await(kB, "GET k", "nil"), "nil");
}

TEST(RegionMergingTest, ARenewalThatArrivesLateBringsTheKeyBack) {
  RegionScenario story({1, 1});
  story.form();
  EXPECT_EQ(story.ask(kA, "SET session data PX 1000"), "OK");
  EXPECT_EQ(story.await(kB, "GET session", "data"), "data");
  story.isolate(kB);
  EXPECT_EQ(story.ask(kB, "EXPIRE session 3600"), "1");
  EXPECT_TRUE(story.eventually([&] { return story.site(kA).log().contents()[0].empty(); }));
  story.expect_agreement();
  EXPECT_EQ(story.ask(kA, "GET session"), "data");
}

TEST(RegionMergingTest, AWriteWinsAgainstItsCauseFromAClockThatIsAhead) {
  RegionScenario story({1, 1});
  story.form();
  // The first clock is close enough to be used.
  for (const int64_t ahead_us : {int64_t{1'900'000}, int64_t{3'600'000'000}}) {
    story.site(kA).set_clocks(ahead_us);
    EXPECT_EQ(story.ask(kA, "SET key cause"), "OK");
    EXPECT_EQ(story.await(kB, "GET key", "cause"), "cause");
    EXPECT_EQ(story.ask(kB, "SET key effect"), "OK");
    EXPECT_EQ(story.await(kA, "GET key", "effect"), "effect");
  }
  EXPECT_TRUE(story.eventually([&] { return !story.alarms(kB).empty(); }));
  EXPECT_THAT(story.alarms(kB), HasSubstr("clock"));
  story.site(kA).set_clocks(0);
  story.expect_agreement();
  EXPECT_EQ(story.ask(kA, "GET key"), "effect");
  EXPECT_EQ(story.figures(kA).conflicts, 0u);
}

// Each round adds 1 to `n`, and an element to the list and to the hash.
void write_rounds(RegionScenario& story, size_t site, int first, int rounds) {
  RegionClient client = story.client(site);
  for (int round = first; round < first + rounds; ++round) {
    const std::string name = base::concat(story.site(site).name(), round);
    client.send({"INCR", "n"});
    client.send({"RPUSH", "list", name});
    client.send({"HSET", "hash", name, "1"});
    client.send({"SET", base::concat("key", round), name});
  }
  for (int i = 0; i < 4 * rounds; ++i) ASSERT_THAT(client.answer(), testing::Not(StartsWith("-")));
}

TEST(RegionMergingTest, ALongAbsenceIsMergedFromTheLogThoughLeadersFailMeanwhile) {
  RegionScenario story({3, 3}, [](RegionPlan& plan) {
    for (SitePlan& site : plan.sites) site.history_bytes = 1024;
    plan.recent_bytes = 1024;
    plan.world.segment_bytes = 4096;
    plan.world.snapshot_wal_bytes = 16 << 10;
  });
  story.form();
  write_rounds(story, kA, 0, 20);
  EXPECT_EQ(story.await(kB, "GET n", "20"), "20");
  story.isolate(kB);
  for (int first = 20; first < 120; first += 20) {
    for (const size_t site : {kA, kB}) write_rounds(story, site, first, 20);
    story.run_ms(400);
  }
  // This follower gets the backlog only with a snapshot, and may have to lead.
  SimulatedNode& wiped = *story.site(kA).nodes()[story.node(kA).leads() ? 1 : 0];
  wiped.crash();
  wiped.wipe();
  wiped.start();
  ASSERT_TRUE(story.eventually([&] { return !wiped.needs_repair; }));
  story.reconnect();
  for (const size_t site : {kA, kB}) {
    const auto merges = [&] { return story.site(site).log().merging(); };
    if (story.federation().run_until(merges, 3'000'000, /*poll_us=*/0)) story.fail_over(site);
  }
  story.expect_agreement();
  EXPECT_GT(story.site(kA).log().long_merges(), 0u);
  EXPECT_EQ(story.ask(kA, "MGET n key119"), "[220 b119]");
  EXPECT_EQ(story.ask(kB, "LLEN list"), "220");
  EXPECT_EQ(story.ask(kB, "HLEN hash"), "220");
}

TEST(RegionMergingTest, ARegionEvictsItsOwnAndSharedKeysForAllAndALaterWriteSurvives) {
  RegionScenario story({3, 1});
  story.form();
  EXPECT_EQ(story.ask(kA, "REGION HOME 4 b"), "OK");
  EXPECT_EQ(story.ask(kA, "SET of-a 1", 3), "OK");
  EXPECT_EQ(story.await(kB, "SET of-b 1", "OK", 4), "OK");
  EXPECT_EQ(story.ask(kB, "MSET gone 1 rewritten 1"), "OK");
  EXPECT_EQ(story.await(kA, "GET gone", "1"), "1");
  story.isolate(kB);
  EXPECT_EQ(story.ask(kA, "CONFIG SET maxmemory-policy allkeys-lru maxmemory 1"), "OK");
  EXPECT_EQ(story.await(kA, "DBSIZE", "0"), "0");
  EXPECT_EQ(story.await(kA, "DBSIZE", "0", 3), "0");
  EXPECT_EQ(story.ask(kA, "CONFIG SET maxmemory 0"), "OK");
  story.run_ms(100);
  EXPECT_EQ(story.ask(kB, "SET rewritten 2"), "OK");
  story.expect_agreement();
  EXPECT_EQ(story.ask(kB, "MGET gone rewritten"), "[nil 2]");
  EXPECT_EQ(story.ask(kB, "GET of-a", 3), "nil");
  EXPECT_EQ(story.ask(kA, "GET of-b", 4), "1");
  EXPECT_EQ(story.figures(kA).conflicts, 0u);
}

// The reply of CHANGES at b that has the merge of a's large value with b's later change.
std::string changes_of_large_merge(RegionScenario& story) {
  story.isolate(kB);
  EXPECT_EQ(story.client(kA).ask(Words{"SET", "key", std::string(2'000'000, 'v')}), "OK");
  story.run_ms(3000);
  EXPECT_EQ(story.ask(kB, "APPEND key end"), "3");
  story.run_ms(100);
  RegionClient consumer = story.client(kB);
  std::string reply = consumer.ask("CHANGES NOW");
  story.reconnect();
  // Without changes, a reply only moves the position.
  for (int i = 0; i < 100 && reply.ends_with(" []]"); ++i) {
    const std::string position = reply.substr(1, reply.find(' ') - 1);
    reply = consumer.ask(Words{"CHANGES", position, "BLOCK", "0", "FOR", "SERVER"}, 60'000);
  }
  EXPECT_EQ(story.await(kB, "STRLEN key", "2000003"), "2000003");
  return reply;
}

TEST(RegionMergingTest, TheChangeStreamHasALargeMergedValue) {
  RegionScenario story({1, 1});
  story.form();
  const std::string reply = changes_of_large_merge(story);
  EXPECT_TRUE(reply.find("[SET key " + std::string(2'000'000, 'v') + "end]") != std::string::npos)
      << reply.substr(0, 200);
  story.expect_agreement();
}

TEST(RegionMergingTest, AMergedValueAboveMaxRecordBytesEndsTheChangeStreamWithAnError) {
  RegionScenario story({1, 1});
  story.form();
  EXPECT_EQ(story.ask(kB, "CONFIG SET max-record-bytes 1mb"), "OK");
  EXPECT_THAT(changes_of_large_merge(story).substr(0, 200),
              StartsWith("-NOPOSITION The log does not have the new value of \"key\""));
  story.expect_agreement();
}

// Its clients' writes would have to wait for all of that.
TEST(RegionMergingTest, MergingQueuesLittleForASlowDisk) {
  RegionScenario story({1, 1});
  story.form();
  story.isolate(kB);
  RegionClient writer = story.client(kA);
  for (int i = 0; i < 40; ++i) {
    EXPECT_EQ(writer.ask(Words{"SET", "key", base::concat(i, std::string(100'000, 'x'))}), "OK");
  }
  story.node(kB).stick_disk(story.federation().world().now_us() + 3'000'000);
  story.reconnect();
  story.run_ms(2500);
  const size_t queued = story.node(kB).node()->log().uncommitted_record_bytes();
  EXPECT_GT(queued, size_t{1} << 20);
  EXPECT_LT(queued, size_t{2} << 20);
  story.expect_agreement();
}

TEST(RegionMergingTest, APushInAnotherRegionWakesABlockedPop) {
  RegionScenario story({1, 3});
  story.form();
  RegionClient waiter = story.client(kB);
  EXPECT_EQ(waiter.ask("BLPOP jobs 0", 300), "silence");
  EXPECT_EQ(story.ask(kA, "RPUSH jobs first second"), "2");
  EXPECT_EQ(waiter.answer(), "[jobs first]");
  story.expect_agreement();
  EXPECT_EQ(story.ask(kA, "LRANGE jobs 0 -1"), "[second]");
}

void make_leaderless(RegionPlan& plan) {
  plan.layout = Layout::kLeaderless;
  plan.read_quorum = plan.write_quorum = {"majority", 3};
}

TEST(RegionQuorumTest, AnyTwoOfFiveMayBeDownAndThreeMayNot) {
  RegionScenario story({1, 1, 1, 1, 1}, make_leaderless);
  story.form();
  int count = 0;
  for (size_t first = 0; first < 5; ++first) {
    const size_t second = (first + 1 + first % 2) % 5, asked = (second + 1) % 5;
    for (const size_t down : {first, second}) story.node(down).crash();
    const std::string before = count == 0 ? "nil" : std::to_string(count);
    EXPECT_EQ(story.await(asked, "GET n", before), before);
    EXPECT_EQ(story.ask(asked, "INCR n"), std::to_string(++count));
    for (const size_t down : {first, second}) story.node(down).start();
  }
  story.run_ms(1000);
  for (const size_t down : {kA, kB, kC}) story.node(down).crash();
  story.run_ms(2000);
  EXPECT_THAT(story.ask(kD, "GET n"), testing::ContainsRegex("^-(TRYAGAIN|NOREPLICAS)"));
  RegionClient client = story.client(kD);
  EXPECT_EQ(client.ask("CLIENT REGIONS 1 majority"), "OK");
  EXPECT_THAT(client.ask("INCR n"), StartsWith("-NOREPLICAS"));
  EXPECT_EQ(client.ask("CLIENT REGIONS 1 1"), "OK");
  EXPECT_EQ(client.ask("INCR n"), "6");
  for (const size_t down : {kA, kB, kC}) story.node(down).start();
  story.expect_agreement();
}

TEST(RegionQuorumTest, ReadsAndWritesInAFarRegionSeeWhatAMajorityHasAnswered) {
  RegionScenario story({1, 1, 1}, [](RegionPlan& plan) {
    make_leaderless(plan);
    plan.sites[kC].distance_us = 100'000;
  });
  story.form();
  story.run_ms(2000);
  RegionClient near = story.client(kA), far = story.client(kC);
  EXPECT_EQ(near.ask("INCR n"), "1");
  EXPECT_EQ(far.ask("GET n"), "1");
  EXPECT_EQ(near.ask("INCR n"), "2");
  EXPECT_EQ(far.ask("INCR n"), "3");
}

TEST(RegionQuorumTest, ATokenWaitsInAnotherRegionAndWaitCountsWhoHasTheWrite) {
  RegionScenario story({1, 1, 3});
  story.form();
  story.isolate(kC);
  RegionClient writer = story.client(kA);
  EXPECT_EQ(writer.ask("SET key new"), "OK");
  EXPECT_EQ(writer.ask("REGION WAIT 2 500"), "1");
  const Words take_token = {"CLIENT", "TOKEN", writer.ask("CLIENT TOKEN")};
  // Either the token or the read has to wait.
  const auto read_with_token = [&] {
    RegionClient reader = story.client(kC);
    const std::string taken = reader.ask(take_token);
    return taken == "OK" ? reader.ask("GET key") : taken;
  };
  EXPECT_THAT(read_with_token(), StartsWith("-TRYAGAIN"));
  EXPECT_EQ(story.ask(kC, "GET key"), "nil");
  story.reconnect();
  EXPECT_EQ(writer.ask("REGION WAIT 2 9000"), "2");
  EXPECT_EQ(read_with_token(), "new");
}

TEST(RegionQuorumTest, ATokenThatHasTimedOutStillGuardsItsConnection) {
  RegionScenario story({1, 1, 3});
  story.form();
  story.isolate(kC);
  RegionClient writer = story.client(kA);
  EXPECT_EQ(writer.ask("SET key new"), "OK");
  const Words take_token = {"CLIENT", "TOKEN", writer.ask("CLIENT TOKEN")};
  std::vector<RegionClient> readers = {
      story.client(kC), RegionClient(story.federation(), story.site(kC).leader()->id())};
  for (RegionClient& reader : readers) {
    EXPECT_THAT(reader.ask(take_token), StartsWith("-TRYAGAIN The token's writes"));
    EXPECT_THAT(reader.ask("GET key"), StartsWith("-TRYAGAIN The token's writes"));
    EXPECT_THAT(reader.ask("APPEND key more"), StartsWith("-TRYAGAIN The token's writes"));
    EXPECT_EQ(reader.ask("PING"), "PONG");
  }
  RegionClient reused = story.client(kC);
  EXPECT_THAT(reused.ask(take_token), StartsWith("-TRYAGAIN"));
  EXPECT_EQ(reused.ask("RESET"), "RESET");
  EXPECT_EQ(reused.ask("GET key"), "nil");
  story.reconnect();
  EXPECT_EQ(writer.ask("REGION WAIT 2 30000", 31'000), "2");
  // Only to wait until both nodes show the write.
  EXPECT_EQ(reused.ask(take_token), "OK");
  EXPECT_EQ(RegionClient(story.federation(), story.site(kC).leader()->id()).ask(take_token), "OK");
  for (RegionClient& reader : readers) EXPECT_EQ(reader.ask("GET key"), "new");
}

TEST(RegionQuorumTest, ADigestAtAFollowerHasWhatTheLeaderHasAcknowledged) {
  RegionScenario story({3, 1});
  story.form();
  RegionClient leader(story.federation(), story.site(kA).leader()->id());
  RegionClient follower = story.client(kA);
  for (int i = 0; i < 20; ++i) {
    EXPECT_EQ(leader.ask("INCR n"), std::to_string(i + 1));
    const std::string digest = follower.ask("REGION DIGEST");
    EXPECT_EQ(digest, leader.ask("REGION DIGEST"));
  }
}

TEST(RegionQuorumTest, ATokenOfANodeThatKnowsNoRegionsYetHoldsInAllOfThem) {
  RegionScenario story({3, 3, 1});
  story.withhold_region_secret(kA);
  story.site(kA).start();
  RegionClient writer = story.client(kA);
  EXPECT_EQ(writer.ask("SET key old"), "OK");
  const std::string token = writer.ask("CLIENT TOKEN");
  story.give_region_secret(kA);
  story.form(2);
  RegionClient reader = story.client(kB);
  EXPECT_EQ(reader.ask({"CLIENT", "TOKEN", token}), "OK");
  EXPECT_EQ(reader.ask("GET key"), "old");
  story.outsider(kC).adjust = [](server::Options& options) {
    options.region_join.clear();
    options.region_secret.clear();
  };
  story.site(kC).start();
  EXPECT_EQ(reader.ask({"CLIENT", "TOKEN", story.ask(kC, "CLIENT TOKEN")}),
            "-ERR the token is of another cluster");
}

}  // namespace
}  // namespace kvorum::simulation
