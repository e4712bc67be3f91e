// The cluster's secret: who gets it, and what a proof of it is good for.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "server/cluster/links/challenge.h"
#include "tests/simulation/scenario_support.h"

namespace kvorum::simulation {
namespace {

class ScenarioSecretTest : public testing::Test {
 protected:
  using Hello = server::peer::Hello;
  using Proof = server::peer::Proof;
  using Words = std::vector<std::string>;

  static constexpr std::string_view kWrongSecret = "-NOAUTH wrong cluster secret";
  static constexpr std::string_view kNonce = "0123456789abcdef0123456789abcdef";

  void begin() {
    story = std::make_unique<Scenario>(3);
    network().watch([this](Endpoint from, Endpoint to, std::string_view bytes) {
      if (bytes.find(kClusterSecret) != std::string_view::npos) showed.emplace(from, to);
    });
    story->elect();
    story->run_ms(3000);
  }
  SimulatedNetwork& network() { return story->simulation().world().network; }
  server::Cluster& cluster(Endpoint id) { return cluster_of(*story->node(id).node()); }
  bool linked(Endpoint from, Endpoint to) {
    return cluster(from).ready_link(storage::NodeId{static_cast<uint16_t>(to)}) != nullptr;
  }
  void restart(Endpoint id) {
    story->crash(id);
    story->start(id);
    story->run_ms(3000);
    for (const Endpoint other : {id % 3 + 1, (id + 1) % 3 + 1}) {
      EXPECT_TRUE(linked(id, other) && linked(other, id)) << id << " and " << other;
    }
  }

  static Words words_of(const std::string& message) {
    server::peer::PartAssembler parser;
    EXPECT_TRUE(parser.add({.last = true, .bytes = message}).ok());
    return {parser.arguments().begin(), parser.arguments().end()};
  }
  // Stops node 3, and returns what it would say after its next start.
  Hello stop_third() {
    const storage::Identity identity = cluster(3).identity();
    story->crash(3);
    story->run_ms(1000);
    Hello hello;
    hello.cluster_id = "simulation";
    hello.secret = kClusterSecret;
    hello.node = identity.node;
    hello.instance = identity.instance;
    hello.incarnation = identity.incarnation;
    hello.boot = identity.boot + 1;
    return hello;
  }
  static std::string say(ScenarioClient& client, const std::string& message) {
    client.send(words_of(message));
    return client.answer();
  }
  // Asks for a challenge, and returns the HELLO that answers it.
  static Hello proven(ScenarioClient& client, Hello hello, uint16_t dialled) {
    const std::string challenge = say(client, server::peer::encode_without_secret(hello));
    EXPECT_THAT(challenge, testing::MatchesRegex("CHALLENGE [0-9a-f]{32}"));
    hello.secret =
        Proof::make(hello, storage::NodeId{dialled}, challenge.substr(10), kNonce).field();
    return hello;
  }
  // Another program has node 3's address, and answers each message like this.
  void pose_as_third(const std::function<std::string(const Hello& dialler)>& answer) {
    network().listen(3, [this, answer](SimulatedNetwork::ConnectionId id, Endpoint) {
      ConnectionEnd end;
      end.received = [this, answer, id](const std::string& bytes) {
        const Words words = words_of(bytes);
        const std::vector<std::string_view> arguments(words.begin(), words.end());
        const auto message = server::peer::decode({}, arguments);
        ASSERT_TRUE(message.ok() && std::holds_alternative<Hello>(*message)) << "it was believed";
        ++posed;
        network().send(id, Side::kAcceptor, answer(std::get<Hello>(*message)));
      };
      end.closed = [](std::string_view) {};
      return std::optional(end);
    });
    posed = 0;
    story->run_ms(8000);
    EXPECT_GT(posed, 0);
    EXPECT_FALSE(linked(1, 3) || linked(2, 3));
  }

  std::unique_ptr<Scenario> story;
  std::set<std::pair<Endpoint, Endpoint>> showed;  // who has sent the secret to whom
  int posed = 0;
};

TEST_F(ScenarioSecretTest, NoLinkCarriesItFromBirthToAWipedNodesReturn) {
  begin();
  restart(story->leader());
  story->wipe(story->follower());
  story->expect_recovery();
  EXPECT_THAT(showed, testing::IsEmpty());
}

TEST_F(ScenarioSecretTest, AProofHoldsForOneConnectionAndOneSetOfClaims) {
  begin();
  const Hello third = stop_third();
  ScenarioClient first = story->client(1);
  const std::string recorded = server::peer::encode(proven(first, third, 1));
  EXPECT_THAT(say(first, recorded), testing::StartsWith("[REPLCONF HELLO"));

  ScenarioClient unasked = story->client(1), replaying = story->client(1);
  EXPECT_EQ(say(unasked, recorded), kWrongSecret);
  proven(replaying, third, 1);
  EXPECT_EQ(say(replaying, recorded), kWrongSecret);

  for (size_t field = 2; field < 10; ++field) {
    ScenarioClient changing = story->client(1);
    Words words = words_of(server::peer::encode(proven(changing, third, 1)));
    words[field].back() = words[field].back() == '9' ? '8' : '9';
    changing.send(words);
    EXPECT_EQ(changing.answer(), kWrongSecret) << "field " << field;
    EXPECT_EQ(changing.answer(), "closed");
  }
}

// Whoever has node 2's address passes node 1's challenge on to node 3, and the proof back.
TEST_F(ScenarioSecretTest, AProofForAnotherNodeIsRefused) {
  begin();
  const Hello third = stop_third();
  ScenarioClient passing = story->client(1), changing = story->client(1);
  EXPECT_THAT(say(passing, server::peer::encode(proven(passing, third, 2))),
              testing::StartsWith("-ERR node id 2 expected, 1 answered"));
  Hello changed = proven(changing, third, 2);
  changed.secret.front() = '1';
  EXPECT_EQ(say(changing, server::peer::encode(changed)), kWrongSecret);
}

TEST_F(ScenarioSecretTest, TheDialledNodeHasToProveItToo) {
  begin();
  Hello third = stop_third();
  pose_as_third([=](const Hello&) { return server::peer::encode_without_secret(third); });
  for (const size_t skipped : {0, 35}) {  // the dialler's own proof, whole or its last part
    pose_as_third([=](const Hello& dialler) mutable {
      if (dialler.secret.empty()) return base::concat("+CHALLENGE ", kNonce, "\r\n");
      third.secret = dialler.secret.substr(skipped);
      return server::peer::encode(third);
    });
  }
}

// A node without a leader would stop serving and campaigning.
TEST_F(ScenarioSecretTest, ARefusalWithoutAProofRemovesNobody) {
  begin();
  stop_third();
  story->crash(2);
  network().listen(3, [this](SimulatedNetwork::ConnectionId id, Endpoint) {
    ConnectionEnd end;
    end.received = [this, id](const std::string&) {
      ++posed;
      network().send(id, Side::kAcceptor, "-REMOVED node id 1 is no member of the cluster\r\n");
    };
    end.closed = [](std::string_view) {};
    return std::optional(end);
  });
  story->run_ms(8000);
  EXPECT_GT(posed, 1);
  EXPECT_FALSE(cluster(1).removed());
}

TEST_F(ScenarioSecretTest, AProgramThatSendsAndWantsItIsRefusedAndDoesNotGetIt) {
  begin();
  Hello third = stop_third();
  third.version = 9;
  ScenarioClient showing = story->client(1);
  EXPECT_THAT(say(showing, server::peer::encode(third)),
              testing::StartsWith("-ERR node 3 runs a release before 0.7.0"));
  showed.clear();
  pose_as_third([](const Hello&) { return base::concat(kWrongSecret, "\r\n"); });
  pose_as_third([=](const Hello&) { return server::peer::encode_without_secret(third); });
  EXPECT_THAT(showed, testing::IsEmpty());
}

TEST_F(ScenarioSecretTest, ItIsNoSubstituteForAProof) {
  begin();
  const Hello third = stop_third();
  ScenarioClient showing = story->client(1);
  EXPECT_EQ(say(showing, server::peer::encode(third)), kWrongSecret);
}

}  // namespace
}  // namespace kvorum::simulation
