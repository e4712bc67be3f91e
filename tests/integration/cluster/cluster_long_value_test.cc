// A value that keeps a node busy for longer than an election timeout, with default settings.
#include <memory>
#include <string>

#include "tests/integration/cluster_fixture.h"

namespace kvorum::integration {
namespace {

class ClusterLongValueTest : public ClusterFixture {};

TEST_F(ClusterLongValueTest, AHundredMegabyteWriteThroughAFollowerCausesNoElection) {
  ASSERT_NO_FATAL_FAILURE(start_cluster(3));
  const int leader = cluster_->wait_for_leader();
  ASSERT_NE(leader, 0) << cluster_->logs();
  const uint64_t term = cluster_->info_number(leader, "quorum", "term");
  ASSERT_NE(term, 0u);
  const std::unique_ptr<Client> client = cluster_->connect(cluster_->a_follower());
  ASSERT_NE(client, nullptr);
  std::string value(100'000'000, 'v');
  value[77'777'777] = 'w';
  EXPECT_EQ(client->ask({"SET", "long", value}), "OK") << cluster_->logs();
  EXPECT_TRUE(client->ask({"GET", "long"}) == value) << "another value";
  for (int node = 1; node <= 3; ++node) {
    EXPECT_EQ(cluster_->info_number(node, "quorum", "term"), term) << cluster_->logs();
  }
}

// The sources are named several times, so that the union outlasts an election on a fast machine
// too.
TEST_F(ClusterLongValueTest, AUnionOfAMillionMembersCausesNoElection) {
  constexpr int kMembers = KVORUM_SANITIZED ? 50'000 : 1'000'000;  // these take as long
  ASSERT_NO_FATAL_FAILURE(start_cluster(3, {"--write-timeout-ms", std::to_string(kPatienceMs)}));
  const int leader = cluster_->wait_for_leader();
  ASSERT_NE(leader, 0) << cluster_->logs();
  const uint64_t term = cluster_->info_number(leader, "quorum", "term");
  ASSERT_NE(term, 0u);
  const std::unique_ptr<Client> client = cluster_->connect(leader);
  ASSERT_NE(client, nullptr);
  for (const std::string key : {"a", "b"}) {
    Arguments add = {"SADD", key};
    for (int i = 0; i < kMembers / 2; ++i) add.push_back(key + std::to_string(i));
    ASSERT_EQ(client->ask(add), std::to_string(kMembers / 2)) << cluster_->logs();
  }
  EXPECT_EQ(client->ask({"SUNIONSTORE", "all", "a", "b", "a", "b", "a", "b"}),
            std::to_string(kMembers));
  for (int node = 1; node <= 3; ++node) {
    EXPECT_EQ(cluster_->info_number(node, "quorum", "term"), term) << cluster_->logs();
  }
}

// A long value is sent from where it is stored. The replies are more than the socket holds.
TEST_F(ClusterLongValueTest, AReplyKeepsItsValueWhateverFollowsInThePipeline) {
  ASSERT_NO_FATAL_FAILURE(start_cluster(3, {"--election-timeout-ms", "2000"}));
  for (const int node : {cluster_->wait_for_leader(), cluster_->a_follower()}) {
    const std::unique_ptr<Client> client = cluster_->connect(node);
    ASSERT_NE(client, nullptr);
    std::vector<std::string> expected;
    const auto send = [&](const Arguments& command, const std::string& reply) {
      client->append(command);
      expected.push_back(reply);
    };
    const std::string value(200'000, 'v'), changed = "w" + value.substr(1);
    ASSERT_EQ(client->ask({"SET", "k", value}), "OK");
    for (int i = 0; i < 60; ++i) send({"GET", "k"}, value);
    send({"SETRANGE", "k", "0", "w"}, "200000");
    client->append({"CLIENT", "REPLY", "SKIP"});
    client->append({"GET", "k"});
    send({"GETEX", "k", "EX", "1000"}, changed);
    send({"EVAL", "return #redis.call('get', 'k')", "0"}, "200000");
    send({"COPY", "k", "copy"}, "1");
    send({"GETDEL", "copy"}, changed);
    for (int i = 0; i < 2; ++i) send({"ONCE", std::to_string(node), "GETDEL", "k"}, changed);
    for (size_t i = 0; i < expected.size(); ++i) {
      const std::optional<Reply> reply = client->read();
      ASSERT_TRUE(reply.has_value());
      const std::string text = reply->text.empty() ? std::to_string(reply->integer) : reply->text;
      ASSERT_TRUE(text == expected[i]) << "reply " << i << ": " << text.substr(0, 100);
    }
  }
}

}  // namespace
}  // namespace kvorum::integration
