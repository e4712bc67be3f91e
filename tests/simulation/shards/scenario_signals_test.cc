// What tells clients of Redis Cluster to look again, and what they find then.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>
#include <string>

#include "tests/simulation/shards/move_scenario.h"

namespace kvorum::simulation {
namespace {

TEST(ShardSignalTest, ARemovedNodeSendsClientsToAMember) {
  MoveScenario story({3, 1});
  const SimulatedNode& old = *story.site(kA).leader();
  EXPECT_THAT(story.at_leader(kA).ask("CLUSTER FAILOVER"), HasSubstr("to a replica"));
  EXPECT_EQ(story.ask(kA, "CLUSTER FAILOVER"), "OK");
  story.run_ms(500);
  EXPECT_EQ(story.at_leader(kA).ask(base::concat("MEMBER REMOVE ", old.id() - old.cluster_offset)),
            "OK");
  story.run_ms(3000);
  EXPECT_THAT(
      RegionClient(story.federation(), old.id()).ask("SET bar 1"),
      testing::AllOf(StartsWith("-MOVED 5061 node-1"), Not(HasSubstr(address_of(old.id())))));
}

TEST(ShardSignalTest, ANodeThatIsCutOffOffersAnotherUnlessAllAreDown) {
  MoveScenario story({3, 1});
  const Endpoint old = story.site(kA).leader()->id();
  RegionClient client = story.at_leader(kA), subscriber = story.at_leader(kA);
  for (const char* command : {"HELLO 3", "SSUBSCRIBE bar"}) subscriber.ask(command);
  for (const auto& node : story.site(kA).nodes()) {
    story.federation().cut(old, node->id(), Federation::kForEver);
    story.federation().cut(node->id(), old, Federation::kForEver);
  }
  story.run_ms(4000);
  EXPECT_EQ(subscriber.ask("PING"), "[sunsubscribe bar 0]");
  for (const char* command : {"SET bar 1", "GET bar", "SPUBLISH bar x"})
    EXPECT_THAT(client.ask(command), StartsWith("-MOVED 5061 node-1")) << command;
  EXPECT_THAT(client.ask("CLUSTER SLOTS"), Not(HasSubstr(base::concat("node-", old))));
  for (const auto& node : story.site(kA).nodes()) {
    if (node->id() != old) node->crash();
  }
  story.reconnect();
  EXPECT_TRUE(story.eventually([&] { return story.site(kA).leader() == nullptr; }));
  story.run_ms(15'000);
  EXPECT_THAT(client.ask("SET bar 1"), StartsWith("-CLUSTERDOWN"));
}

TEST(ShardSignalTest, AClientHearsOfAMoveOnlyWhenEveryNodeKnowsIt) {
  for (const bool subscribes : {false, true}) {
    MoveScenario story({3, 3, 3});
    EXPECT_EQ(story.ask(kA, "SHARD ADD node-31:7000"), "OK");
    story.run_ms(1000);
    RegionClient client = story.at_leader(kA);
    client.ask("HELLO 3");
    if (subscribes) client.ask("SSUBSCRIBE bar");
    story.begin_and_reach(MoveScenario::Step::kReleased);
    story.site(kC).leader()->work(100'000);
    std::string reply;
    for (int i = 0; i < 10'000 && (i == 0 || reply == "PONG"); ++i)
      reply = client.ask(subscribes ? "PING" : "GET bar");
    EXPECT_THAT(reply, StartsWith(subscribes ? "[sunsubscribe" : "-MOVED"));
    for (const Site& site : story.federation().sites()) {
      for (const auto& node : site.nodes())
        EXPECT_TRUE(shard_map_at(*node)->owner_of(story.kSlot).has_member_at("node-21:7000"))
            << node->id();
    }
  }
}

TEST(ShardSignalTest, TheEpochRisesWithEachArrival) {
  MoveScenario story({1, 1});
  const auto epoch = [&] {
    const std::string info = story.ask(kB, "CLUSTER INFO");
    return std::stoll(info.substr(info.find("my_epoch:") + 9));
  };
  for (const size_t slot : {1, 2}) {
    const auto before = epoch();
    EXPECT_EQ(story.ask(kA, story.command(kB, slot)), "OK");
    EXPECT_EQ(story.outcome(), story.kSuccess);
    EXPECT_GT(epoch(), before);
  }
}

TEST(ShardSignalTest, AHandOverAtEitherEndLosesNoMessage) {
  MoveScenario story({3, 3});
  std::string received, expected;
  ConnectionEnd end;
  end.connected = [] {};
  end.closed = [](std::string_view) {};
  end.received = [&](const std::string& bytes) { received += bytes; };
  auto& network = story.federation().world().network;
  network.send(network.dial(kFirstClient, story.node(kB).id(), std::move(end)), Side::kDialler,
               "*2\r\n$5\r\nHELLO\r\n$1\r\n3\r\n*2\r\n$9\r\nSUBSCRIBE\r\n$1\r\nn\r\n");
  story.run_ms(200);
  received.clear();
  RegionClient publisher = story.client(kA);
  for (int i = 1000; i < 5000; ++i) {
    if (i % 500 == 100) story.at_leader(i % 1000 == 100 ? kA : kB).send({"FAILOVER"});
    publisher.send({"PUBLISH", "n", std::to_string(i)});
    expected += base::concat(">3\r\n$7\r\nmessage\r\n$1\r\nn\r\n$4\r\n", i, "\r\n");
    story.run_ms(2);
  }
  story.run_ms(2000);
  EXPECT_EQ(received.size(), expected.size());
  EXPECT_TRUE(received == expected);
}

TEST(ShardSignalTest, AClusterScanFindsEveryKeyWhileSlotsMove) {
  MoveScenario story({3, 1});
  const auto ask_either = [&](const std::string& command) {
    const std::string reply = story.ask(kA, command);
    return reply.starts_with("-MOVED") ? story.ask(kB, command) : reply;
  };
  for (int key = 0; key < 100; ++key) EXPECT_EQ(ask_either(base::concat("SET ", key, " v")), "OK");
  std::set<std::string> found;
  std::string cursor = "0";
  for (int step = 0; step < 200 && (step == 0 || cursor != "0"); ++step) {
    if (step == 3) {
      story.ask(kB,
                "CLUSTER MIGRATESLOTS SLOTSRANGE 8192 12000 NODE " + story.ask(kA, "CLUSTER MYID"));
      EXPECT_EQ(story.outcome(kB), story.kSuccess);
    }
    const std::string reply = ask_either("CLUSTERSCAN " + cursor + " COUNT 5");
    const auto words = base::split(reply, "[] ");
    cursor = words.at(0);
    for (size_t i = 1; i < words.size(); ++i) found.emplace(words[i]);
  }
  EXPECT_EQ(cursor, "0");
  EXPECT_EQ(found.size(), 100u);
  EXPECT_EQ(ask_either("SET bar 1"), "OK");
  EXPECT_EQ(ask_either("CLUSTERSCAN 0-{bar}-0 SLOT 5061 COUNT 999"), "[0 [bar]]");
  EXPECT_EQ(ask_either("CLUSTERSCAN x"), "-ERR Invalid cursor");
}

TEST(ShardSignalTest, SlotsAndLinksAreListed) {
  MoveScenario story({3, 1});
  EXPECT_EQ(story.ask(kA, "MSET bar 1 {bar}2 2"), "OK");
  EXPECT_EQ(story.ask(kA, "CLUSTER SLOT-STATS ORDERBY key-count LIMIT 2"),
            "[[5061 [key-count 2]] [0 [key-count 0]]]");
  EXPECT_EQ(story.ask(kA, "CLUSTER SLOT-STATS SLOTSRANGE 8191 9000"), "[[8191 [key-count 0]]]");
  EXPECT_THAT(story.ask(kA, "CLUSTER LINKS"),
              HasSubstr("direction to node " + story.at_leader(kA).ask("CLUSTER MYID")));
}

}  // namespace
}  // namespace kvorum::simulation
