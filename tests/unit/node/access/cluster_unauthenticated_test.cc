// A peer that has not shown the cluster's secret learns nothing, changes nothing and cannot fill
// the log: nothing that it sends is decoded.
#include <gmock/gmock.h>

#include <algorithm>
#include <string>
#include <vector>

#include "base/text.h"
#include "server/cluster/links/challenge.h"
#include "storage/disk/cluster_version.h"
#include "tests/unit/node/cluster_fixture.h"

namespace kvorum::server {
namespace {

using testing::HasSubstr;
using Words = std::vector<std::string>;

constexpr std::string_view kWrongSecret = "-NOAUTH wrong cluster secret\r\n";
const std::string kRunningVersion = std::to_string(storage::kOldestRunningVersion);

// Sends this on a new connection, which the node has to close.
std::string say(Node& node, const Words& words, const std::string& host = "10.0.0.9") {
  Session& session = node.connect();
  session.connection.address = host + ":50000";
  const std::vector<std::string_view> arguments(words.begin(), words.end());
  node.refresh_clock();
  EXPECT_EQ(node.execute(session, arguments), Execution::kDone);
  std::string reply(session.output.sendable());
  EXPECT_TRUE(session.closing()) << reply;
  EXPECT_EQ(session.peer, NodeId{0});
  node.disconnect(session);
  return reply;
}

size_t lines_with(const TestHost& host, std::string_view text) {
  return static_cast<size_t>(
      std::count_if(host.log_lines.begin(), host.log_lines.end(),
                    [&](const std::string& line) { return line.find(text) != std::string::npos; }));
}

class UnauthenticatedPeerTest : public ClusterFixture {
 protected:
  UnauthenticatedPeerTest() {
    start(3);
    EXPECT_TRUE(wait_for([&] { return settled(); }));
    node = leader()->node.get();
  }
  static Words hello(const std::string& version, const std::string& node_id,
                     const std::string& secret) {
    const std::string id(32, 'a');
    return {"REPLCONF", "HELLO", version, "test", node_id, id, id, "1", secret};
  }

  Node* node = nullptr;
};

TEST_F(UnauthenticatedPeerTest, NothingOfAHelloIsDecodedBeforeItsSecretIsRight) {
  EXPECT_EQ(say(*node, {"REPLCONF", "HELLO"}), kWrongSecret);
  EXPECT_EQ(say(*node, {"REPLCONF", "HELLO", "no version"}), kWrongSecret);
  EXPECT_EQ(say(*node, hello("no version", "no node", "guess")), kWrongSecret);
  EXPECT_EQ(say(*node, hello("99", "7", "secret")), kWrongSecret) << "it has to be proven";
  for (const char* secret : {"secre", "secrets", "secreT", "secretsecret"}) {
    EXPECT_EQ(say(*node, hello(kRunningVersion, "7", secret)), kWrongSecret) << secret;
  }
  Words longer = hello("99", "no node", "guess");
  longer.insert(longer.end(), 1000, "secret");
  EXPECT_EQ(say(*node, longer), kWrongSecret);
  EXPECT_EQ(say(*node, hello("no version", "7", "secret")), kWrongSecret);
}

// Programs before version 10 send the secret itself, later ones ask for a challenge.
TEST_F(UnauthenticatedPeerTest, AnOldReleaseIsToldTheRemedyWhateverItsSecret) {
  for (const uint32_t version : {1u, 9u, 10u, storage::kOldestRunningVersion - 1}) {
    const std::string error =
        base::concat("node 2 runs a release before 0.7.0 (it knows format version ", version,
                     "): upgrade the cluster to 0.7.0 and send MEMBER UPGRADE, or stop all nodes "
                     "and start this release");
    run_ms(1000);
    int peers = 0;
    for (const char* secret : {"", "secret", "guess"}) {
      EXPECT_EQ(
          say(*node, hello(std::to_string(version), "2", secret), base::concat("10.0.0.", ++peers)),
          base::concat("-ERR ", error, "\r\n"));
    }
    EXPECT_EQ(lines_with(leader()->host, error), 1u) << "one line a second";
  }
}

TEST_F(UnauthenticatedPeerTest, AConnectionGetsOneChallengeAndOneTry) {
  for (const char* proof : {"", "secret", "1", "1 ", "1 a b", "99999 a b", " "}) {
    TestClient& stranger = connect(*leader());
    EXPECT_THAT(ask(stranger, hello(kRunningVersion, "no node", "")),
                testing::MatchesRegex("\\+CHALLENGE [0-9a-f]{32}\r\n"));
    EXPECT_EQ(ask(stranger, hello(kRunningVersion, "no node", proof)), kWrongSecret) << proof;
    EXPECT_TRUE(stranger.closed());
  }
}

TEST_F(UnauthenticatedPeerTest, NoHandshakeBeginsInATransaction) {
  TestClient& client = connect(*leader());
  EXPECT_EQ(ask(client, {"MULTI"}), "+OK\r\n");
  EXPECT_EQ(ask(client, hello(kRunningVersion, "2", "")), "+QUEUED\r\n");
  EXPECT_THAT(ask(client, {"EXEC"}), HasSubstr("not allowed inside a transaction"));
}

TEST_F(UnauthenticatedPeerTest, RefusalsAreLoggedOnceASecondAndRepeatedOnesNotAtAll) {
  const TestHost& host = leader()->host;
  const auto guess = [&](int i) {
    say(*node, hello(kRunningVersion, "7", "guess"), "10.0.0." + std::to_string(i));
  };
  for (int i = 0; i < 100; ++i) guess(i);
  EXPECT_EQ(lines_with(host, "refused the peer"), 1u);
  run_ms(1000);
  guess(0);
  EXPECT_EQ(lines_with(host, "refused the peer"), 1u);
  guess(1);
  EXPECT_EQ(lines_with(host, "refused the peer"), 2u);
}

// When a peer's connection ends, commands on their way to that peer are given up: here one of this
// very session.
TEST_F(UnauthenticatedPeerTest, ASessionThatEndsIsNotMadeReadyAnyMore) {
  Member& other = follower();
  const storage::Identity& leads = cluster_of(*leader()->node).identity();
  Session& session = other.node->connect();
  peer::Hello hello;
  hello.cluster_id = "test";
  hello.secret = "secret";
  hello.node = leads.node;
  hello.instance = leads.instance;
  hello.incarnation = leads.incarnation;
  hello.boot = leads.boot + 1;
  const auto execute = [&](const std::string& message) {
    peer::PartAssembler parser;
    ASSERT_TRUE(parser.add({.last = true, .bytes = message}).ok());
    other.node->execute(session, parser.arguments());
  };
  execute(peer::encode_without_secret(hello));
  const std::string_view challenge = session.output.sendable().substr(11, 32);
  hello.secret = peer::Proof::make(hello, other.id, challenge, std::string(32, '0')).field();
  execute(peer::encode(hello));
  ASSERT_EQ(session.peer, leads.node);
  const std::vector<std::string_view> set = {"SET", "key", "value"};
  other.node->execute(session, set);
  other.node->end_turn();
  ASSERT_EQ(session.forwarding.commands, 1u);
  std::erase(other.host.ready, &session);
  session.looked_at();
  other.node->disconnect(session);
  EXPECT_THAT(other.host.ready, testing::Not(testing::Contains(&session)));
}

class LoneNodeTest : public NodeFixture {};

// A node alone has no secret, so any would be right; and HELLO would count as the password.
TEST_F(LoneNodeTest, ANodeAloneLetsNoPeerIn) {
  set_option("requirepass", "password");
  const Words hello = {"REPLCONF",           "HELLO", "1", "", "2", std::string(32, 'a'),
                       std::string(32, 'b'), "1",     ""};
  EXPECT_THAT(say(*node, hello), HasSubstr("belongs to no cluster"));
  run({"AUTH", "password"});
  run({"SET", "key", "value"});
  // While the node is loading it does not even know whether it belongs to a cluster.
  node.reset();
  host.drop_jobs();
  node = std::make_unique<Node>(options, host, whole_node());
  ASSERT_TRUE(node->start().ok());
  ASSERT_FALSE(node->loaded());
  host.monotonic_now_us += 60'000'000;
  host.warnings.clear();
  EXPECT_THAT(say(*node, hello), HasSubstr("still loading"));
  EXPECT_THAT(host.warnings, testing::IsEmpty());
}

}  // namespace
}  // namespace kvorum::server
