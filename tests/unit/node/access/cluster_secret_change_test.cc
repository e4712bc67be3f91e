// The cluster's secret is changed while the nodes run.
#include "tests/unit/node/three_nodes.h"

namespace kvorum::server {
namespace {

class SecretChangeTest : public ThreeNodes {
 protected:
  void SetUp() override { start_three({{"write-timeout-ms", "1500"}}); }

  void add_new_secret(Member& member) {
    set(member, "cluster-secret", "new");
    set(member, "cluster-previous-secret", "secret");
    run_ms(20);
  }
  void withdraw_old_secret(Member& member) {
    set(member, "cluster-previous-secret", "");
    run_ms(20);
  }
  // In either direction.
  bool connected(Member& one, Member& other) {
    return cluster_of(*one.node).ready_link(other.id) != nullptr ||
           cluster_of(*other.node).ready_link(one.id) != nullptr;
  }
  std::map<Way, uint64_t> session_ids() const {
    std::map<Way, uint64_t> ids;
    for (const auto& [way, connection] : connections) ids[way] = connection.session->id;
    return ids;
  }
};

TEST_F(SecretChangeTest, APlannedChangeEndsNoConnection) {
  TestClient& client = connect(*asked);
  ASSERT_EQ(ask(client, {"WATCH", "k"}), "+OK\r\n");
  const std::map<Way, uint64_t> before = session_ids();
  for (Member* member : everyone()) add_new_secret(*member);
  for (Member* member : everyone()) withdraw_old_secret(*member);
  run_ms(2000);
  EXPECT_TRUE(session_ids() == before);
  ask(client, {"MULTI"});
  ask(client, {"INCR", "k"});
  EXPECT_EQ(ask(client, {"EXEC"}), "*1\r\n:1\r\n");
}

TEST_F(SecretChangeTest, APeerWithOnlyTheWithdrawnSecretIsShutOut) {
  for (Member* member : {leads, asked}) add_new_secret(*member);
  for (Member* member : {leads, asked}) {
    withdraw_old_secret(*member);
    EXPECT_FALSE(connected(*member, *third));
  }
  run_ms(3000);
  EXPECT_FALSE(connected(*leads, *third) || connected(*asked, *third));
  EXPECT_EQ(say(*asked, {"SET", "k", "v"}), "+OK\r\n");
  add_new_secret(*third);
  EXPECT_TRUE(wait_for([&] { return settled(); }));
}

TEST_F(SecretChangeTest, AnOldSecretEndsAfterTenMinutesUnlessTheUserNamesIt) {
  const Option& previous = *OptionTable::find("cluster-previous-secret");
  ASSERT_EQ(say(*leads, {"CONFIG", "SET", "cluster-secret", "new"}), "+OK\r\n");
  // The option of the whole cluster sends this command through the leader.
  ASSERT_EQ(say(*asked, {"CONFIG", "SET", "cluster-secret", "new", "maxmemory", "1gb"}), "+OK\r\n");
  ASSERT_EQ(say(*third, {"CONFIG", "SET", "cluster-secret", "new"}), "+OK\r\n");
  ASSERT_EQ(say(*third, {"CONFIG", "SET", "cluster-previous-secret", "secret"}), "+OK\r\n");
  EXPECT_FALSE(leads->options.belongs_in_file(previous));
  run_ms(590'000, 50);
  for (Member* member : everyone()) EXPECT_EQ(member->options.get(previous), "secret");
  run_ms(11'000, 50);
  EXPECT_EQ(leads->options.get(previous), "");
  EXPECT_EQ(asked->options.get(previous), "");
  EXPECT_EQ(third->options.get(previous), "secret");
  EXPECT_EQ(say(*asked, {"SET", "k", "v"}), "+OK\r\n");
}

TEST_F(SecretChangeTest, AFailedTransactionKeepsTheEndOfAnOldSecret) {
  const Option& previous = *OptionTable::find("cluster-previous-secret");
  for (Member* member : everyone())
    ASSERT_EQ(say(*member, {"CONFIG", "SET", "cluster-secret", "new"}), "+OK\r\n");
  run_ms(300'000, 50);
  for (const char* value : {"another", "secret"}) {
    TestClient& client = send(*leads, {{"MULTI"},
                                       {"CONFIG", "SET", "cluster-previous-secret", value},
                                       {"CONFIG", "SET", "max-record-bytes", "1mb"},
                                       {"SET", "k", std::string(2 << 20, 'v')},
                                       {"EXEC"}});
    ASSERT_THAT(all_replies(client), testing::HasSubstr("-EXECABORT "));
    EXPECT_EQ(leads->options.get(previous), "secret");
    EXPECT_FALSE(leads->options.belongs_in_file(previous));
  }
  run_ms(301'000, 50);
  EXPECT_EQ(leads->options.get(previous), "");
}

TEST_F(SecretChangeTest, APeerThatDoesNotAnswerIsShutOut) {
  for (Member* member : {leads, asked}) add_new_secret(*member);
  held = {{third->id, asked->id}};
  withdraw_old_secret(*asked);
  run_ms(1600);
  EXPECT_FALSE(connected(*asked, *third));
}

}  // namespace
}  // namespace kvorum::server
