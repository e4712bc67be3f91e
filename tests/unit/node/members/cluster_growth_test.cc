// A standalone node that grows: what it asks for, and how it starts afterwards.
#include <gmock/gmock.h>

#include <string>
#include <vector>

#include "server/engine/persistence/persistence.h"
#include "tests/unit/node/cluster_fixture.h"

namespace kvorum::server {
namespace {

using testing::AllOf;
using testing::Contains;
using testing::HasSubstr;
using testing::Not;

class GrowthTest : public ClusterFixture {
 protected:
  static constexpr char kPeers[] = "1=127.0.0.1:7001,2=127.0.0.1:7002";

  GrowthTest() : first(start_standalone(1)) { EXPECT_EQ(say(first, {"SET", "k", "v"}), kOk); }

  Member& start_standalone(uint16_t id) {
    Member& member = *members.emplace_back(std::make_unique<Member>(id));
    set(member, "id", std::to_string(id));
    open(member);
    run_ms(100);
    return member;
  }
  void restart(Member& member, const char* id, const char* secret, const char* peers) {
    kill(member);
    set(member, "cluster-id", id);
    set(member, "cluster-secret", secret);
    set(member, "peers", peers);
    member.node = std::make_unique<Node>(member.options, member.host, whole_node());
    started = member.node->start();
    if (!started.ok()) member.node.reset();
    run_ms(100);
  }
  std::string say(Member& member, const std::vector<std::string>& words) {
    return ask(connect(member), words);
  }
  std::string configure() {
    return say(first, {"CONFIG", "SET", "cluster-id", "test", "cluster-secret", "secret", "peers",
                       kPeers});
  }
  std::string add() { return say(first, {"MEMBER", "ADD", "2", "127.0.0.1:7002"}); }

  Member& first;
  absl::Status started;
};

TEST_F(GrowthTest, MemberAddNamesTheOptionsThatAreMissing) {
  EXPECT_THAT(add(), HasSubstr("CONFIG SET has to give it cluster-id, cluster-secret, peers ("));
  EXPECT_EQ(say(first, {"CONFIG", "SET", "cluster-id", "test", "peers", "1=127.0.0.1:7001"}), kOk);
  EXPECT_THAT(add(), HasSubstr("give it cluster-secret, peers ("));
  EXPECT_EQ(configure(), kOk);
  EXPECT_THAT(say(first, {"MEMBER", "ADD", "2", "127.0.0.1:7001"}), HasSubstr("has the address"));
  EXPECT_TRUE(cluster_of(*first.node).standalone());
  EXPECT_EQ(add(), kOk);
  EXPECT_THAT(say(first, {"MEMBER", "LIST"}), HasSubstr("127.0.0.1:7001"));
}

TEST_F(GrowthTest, TheOptionsHaveToFitAndCannotBeRemovedOnceItHasGrown) {
  EXPECT_THAT(say(first, {"CONFIG", "SET", "peers", kPeers}), HasSubstr("need a cluster id"));
  EXPECT_THAT(say(first, {"CONFIG", "SET", "peers", "2=a:1"}), HasSubstr("not among the peers"));
  EXPECT_THAT(say(first, {"CONFIG", "SET", "peers", "a:1"}), HasSubstr("id=host:port"));
  EXPECT_THAT(say(first, {"CONFIG", "SET", "cluster-id", "a b"}), HasSubstr("without blanks"));
  EXPECT_TRUE(first.options.values().peers.empty());
  EXPECT_EQ(configure(), kOk);
  EXPECT_EQ(add(), kOk);
  EXPECT_EQ(configure(), kOk) << "nothing changes";
  EXPECT_THAT(say(first, {"CONFIG", "SET", "maxmemory", "1gb", "cluster-id", ""}),
              HasSubstr("can't set immutable config"));
  for (const char* peers : {"", "1=127.0.0.1:7001", "2=a:1,3=b:1"}) {
    EXPECT_THAT(say(first, {"CONFIG", "SET", "maxmemory", "1gb", "peers", peers}),
                HasSubstr("CONFIG SET failed"));
  }
  EXPECT_EQ(first.options.values().peers.size(), 2u);
  EXPECT_THAT(say(first, {"CONFIG", "SET", "maxmemory", "1gb", "cluster-secret", ""}),
              HasSubstr("a member cannot remove it"));
  EXPECT_EQ(first.options.values().maxmemory, 0u);
}

TEST_F(GrowthTest, NewMembersTakeItsClusterOptions) {
  EXPECT_EQ(say(first, {"CONFIG", "SET", "maxmemory", "1gb", "notify-keyspace-events", "Ex",
                        "slowlog-max-len", "7"}),
            kOk);
  EXPECT_EQ(configure(), kOk);
  EXPECT_EQ(add(), kOk);
  Member& second = *members.emplace_back(std::make_unique<Member>(2));
  set(second, "id", "2");
  set(second, "cluster-id", "test");
  set(second, "cluster-secret", "secret");
  set(second, "peers", kPeers);
  open(second);
  ASSERT_TRUE(wait_for([&] { return second.options.values().maxmemory == 1u << 30; }));
  EXPECT_THAT(say(second, {"CONFIG", "GET", "notify-keyspace-events"}), HasSubstr("xE"));
  EXPECT_THAT(say(second, {"CONFIG", "GET", "slowlog-max-len"}), HasSubstr("128"));
}

TEST_F(GrowthTest, NewClientsGetIdsThatNameTheNode) {
  EXPECT_EQ(configure(), kOk);
  const uint64_t before = connect(first).session().id;
  const uint64_t id = connect(first).session().id;
  EXPECT_GT(id, before);
  EXPECT_EQ(id % 100'000, 1u);
}

TEST_F(GrowthTest, ItsOldOptionsStartItOnlyUntilItHasGrown) {
  EXPECT_EQ(configure(), kOk);
  restart(first, "", "", "");
  EXPECT_EQ(say(first, {"SET", "k", "w"}), kOk);
  EXPECT_EQ(configure(), kOk);
  EXPECT_EQ(add(), kOk);
  restart(first, "", "", "");
  EXPECT_THAT(std::string(started.message()),
              AllOf(HasSubstr("a member of a cluster"), HasSubstr("lacks cluster-id, cluster-s")));
  restart(first, "test", "secret", "");
  EXPECT_THAT(std::string(started.message()), HasSubstr("lacks peers"));
  restart(first, "test", "secret", kPeers);
  ASSERT_TRUE(started.ok());
  EXPECT_EQ(say(first, {"GET", "k"}), "$1\r\nw\r\n");
}

TEST_F(GrowthTest, ANodeWithOtherDataKeepsItAndDoesNotJoin) {
  Member& second = start_standalone(2);
  EXPECT_EQ(say(second, {"SET", "k", "other"}), kOk);
  restart(second, "test", "secret", kPeers);
  EXPECT_THAT(second.host.log_lines,
              Contains(HasSubstr("to join a cluster, start it with an empty directory")));
  EXPECT_EQ(configure(), kOk);
  EXPECT_EQ(add(), kOk);
  run_ms(1000);
  EXPECT_THAT(say(first, {"MEMBER", "LIST"}), HasSubstr("never-seen"));
  EXPECT_THAT(first.host.log_lines, Contains(HasSubstr("belongs to no cluster")));
  EXPECT_EQ(say(second, {"GET", "k"}), "$5\r\nother\r\n");
  EXPECT_EQ(say(first, {"SET", "k", "w"}), kOk);
}

// A member would put the snapshot aside, and wait for its peers.
TEST_F(GrowthTest, DamageStopsAStandaloneNodeThoughItsOptionsNamePeers) {
  EXPECT_EQ(say(first, {"SAVE"}), kOk);
  const std::string snapshot = first.node->persistence().newest_snapshot()->path;
  first.host.disk.set_contents(snapshot, std::string(1000, 'x'));
  restart(first, "test", "secret", kPeers);
  EXPECT_EQ(first.host.exit_code, 1);
  EXPECT_THAT(first.host.log_lines, Not(Contains(HasSubstr("put aside"))));
}

TEST_F(GrowthTest, PeersMayListNodesThatAreYetToBeAdded) {
  EXPECT_EQ(configure(), kOk);
  EXPECT_EQ(say(first, {"CONFIG", "SET", "peers", base::concat(kPeers, ",3=127.0.0.1:7003")}), kOk);
  EXPECT_EQ(add(), kOk);
  run_ms(4000);
  EXPECT_THAT(first.host.log_lines, Not(Contains(HasSubstr("peers differs"))));
}

}  // namespace
}  // namespace kvorum::server
