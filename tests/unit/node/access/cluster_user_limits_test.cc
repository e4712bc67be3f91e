// Ways in which a user might get more than its rights, or the cluster lose its users.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/engine/access/access.h"
#include "server/engine/command/command_categories.h"
#include "tests/unit/node/three_nodes.h"

namespace kvorum::server {
namespace {

class UserLimits : public ThreeNodes {
 protected:
  TestClient& as_new_user(Member& at, const std::string& name, const Words& rules) {
    Words words = {"ACL", "SETUSER", name, "on", ">pw"};
    words.insert(words.end(), rules.begin(), rules.end());
    EXPECT_EQ(say(*leads, words), "+OK\r\n");
    TestClient& client = connect(at);
    EXPECT_EQ(ask(client, {"AUTH", name, "pw"}), "+OK\r\n");
    return client;
  }
  std::string replies_to(TestClient& client, const std::vector<Words>& pipeline) {
    for (const Words& words : pipeline) client.send(words);
    return all_replies(client);
  }
};

TEST_F(UserLimits, TheRightToWriteAllowsNoAdministration) {
  for (const Command* command : all_commands()) {
    for (const Command& each : command->subcommands) {
      if (!has_category(each, "admin")) continue;
      for (const char* category : {"write", "read", "blocking"}) {
        EXPECT_FALSE(has_category(each, category)) << each.name << " " << category;
      }
    }
  }
  start_three();
  TestClient& client = as_new_user(*asked, "app", {"~*", "+@write"});
  EXPECT_THAT(ask(client, {"MEMBER", "REMOVE", "3"}), testing::StartsWith("-NOPERM"));
}

TEST_F(UserLimits, SecretsAreShownOnlyToUsersWithEveryRight) {
  start_three();
  const Words question = {"CONFIG", "GET", "cluster-secret", "require*pass"};
  EXPECT_EQ(ask(as_new_user(*asked, "exporter", {"+config|get"}), question), "*0\r\n");
  EXPECT_THAT(ask(as_new_user(*asked, "admin", {"~*", "&*", "+@all"}), question),
              testing::HasSubstr("$6\r\nsecret\r\n"));
}

TEST_F(UserLimits, AFollowersConfiguredUsersAreNotLostToALeaderWithoutAny) {
  start_three();
  kill(*asked);
  ASSERT_TRUE(asked->host.disk.remove(asked->options.values().data_dir + "/settings-read").ok());
  asked->options.add_user_line({{"app", "on", "nopass", "+get"}, "node.toml:1"});
  open(*asked);
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  EXPECT_THAT(say(*asked, {"ACL", "SETUSER", "new"}), testing::StartsWith("-TRYAGAIN"));
  EXPECT_THAT(say(*asked, {"ACL", "USERS"}), testing::HasSubstr("app"));
}

TEST_F(UserLimits, ACutOffFollowerDoesNotPublishWhatWasMeantForTheLeader) {
  start_three();
  TestClient& publisher = as_new_user(*asked, "app", {"&*", "+publish"});
  TestClient& listener = subscriber(*asked);
  isolate(*asked);
  run_ms(200);
  EXPECT_THAT(replies_to(publisher, {{"PUBLISH", "c", "late"}}),
              testing::StartsWith("-CLUSTERDOWN"));
  EXPECT_EQ(listener.take(), "");
}

TEST_F(UserLimits, AForwardedTransactionCannotChangeItsUser) {
  start_three();
  as_new_user(*asked, "weak", {});
  EXPECT_THAT(
      replies_to(connect(*asked), {{"MULTI"}, {"AUTH", "weak", "pw"}, {"SET", "k", "v"}, {"EXEC"}}),
      testing::HasSubstr("'auth' is not allowed in a transaction that goes to the leader"));
  EXPECT_EQ(say(*leads, {"EXISTS", "k"}), ":0\r\n");
}

TEST_F(UserLimits, ATransactionThatMayRollBackChangesNoUser) {
  start_three();
  TestClient& victim = as_new_user(*leads, "app", {"+ping"});
  EXPECT_THAT(
      replies_to(connect(*leads),
                 {{"CLIENT", "ROLLBACK", "ON"}, {"MULTI"}, {"ACL", "DELUSER", "app"}, {"EXEC"}}),
      testing::HasSubstr("changes of users cannot be rolled back"));
  EXPECT_EQ(ask(victim, {"PING"}), "+PONG\r\n");
}

TEST_F(UserLimits, NoPasswordIsKeptWithARequestId) {
  start_three();
  EXPECT_THAT(replies_to(connect(*leads), {{"MULTI"}, {"ONCE", "a"}, {"ACL", "GENPASS"}, {"EXEC"}}),
              testing::HasSubstr("cannot have a request id"));
}

TEST_F(UserLimits, AUserThatIsMadeAgainHasNewRequestIds) {
  start_three();
  const Words request = {"ONCE", "a", "INCR", "n"};
  EXPECT_EQ(ask(as_new_user(*asked, "app", {"~*", "+@all"}), request), ":1\r\n");
  EXPECT_EQ(say(*leads, {"ACL", "DELUSER", "app"}), ":1\r\n");
  run_ms(200);
  EXPECT_EQ(ask(as_new_user(*asked, "app", {"~*", "+@all"}), request), ":2\r\n");
}

TEST_F(UserLimits, AFollowerThatCatchesUpSendsNoEventFromAfterAWithdrawal) {
  start_three({{"notify-keyspace-events", "E$"}});
  TestClient& listener = as_new_user(*asked, "app", {"&*", "+subscribe"});
  ask(listener, {"SUBSCRIBE", "__keyevent@0__:set"});
  held.push_back({leads->id, asked->id});
  EXPECT_EQ(say(*leads, {"ACL", "SETUSER", "app", "resetchannels"}), "+OK\r\n");
  EXPECT_EQ(say(*leads, {"SET", "hidden", "v"}), "+OK\r\n");
  heal();
  ASSERT_TRUE(wait_for([&] { return listener.closed(); }));
  EXPECT_EQ(listener.take(), "");
}

TEST_F(UserLimits, AFollowerWithAStalledDiskServesItsSubscribers) {
  start_three();
  TestClient& early = as_new_user(*asked, "app", {"&*", "+@pubsub"});
  ask(early, {"SUBSCRIBE", "c"});
  asked->disk_stuck = true;
  ASSERT_EQ(say(*leads, {"SET", "k", "v"}), "+OK\r\n");
  ASSERT_EQ(say(*third, {"REPLICAOF", "NO", "ONE"}), "+OK\r\n");
  run_ms(1000);
  TestClient& late = subscriber(*asked);
  EXPECT_EQ(say(*leads, {"PUBLISH", "c", "m"}), ":2\r\n");
  run_ms(100);
  EXPECT_EQ(early.take() + late.take(), message("m") + message("m"));
}

TEST_F(UserLimits, AFollowerThatLacksAWithdrawalDelaysMessagesAndDisconnectsOnlyWhomItConcerns) {
  start_three();
  TestClient& withdrawn = as_new_user(*asked, "app", {"&*", "+@pubsub"});
  ask(withdrawn, {"SUBSCRIBE", "c"});
  TestClient& other = subscriber(*asked);
  asked->disk_stuck = true;
  ASSERT_EQ(say(*leads, {"ACL", "SETUSER", "app", "resetchannels"}), "+OK\r\n");
  run_ms(200);
  send(*leads, {{"PUBLISH", "c", "m"}});
  run_ms(3000);
  asked->disk_stuck = false;
  run_ms(1000);
  EXPECT_EQ(withdrawn.take(), "");
  EXPECT_TRUE(withdrawn.closed());
  EXPECT_EQ(other.take(), message("m"));
  EXPECT_FALSE(other.closed());
}

TEST_F(UserLimits, WithoutAMajorityAnAdministratorGoesByTheLastKnownRights) {
  start_three({{"read-consistency", "prefix"}});
  TestClient& admin = as_new_user(*asked, "admin", {"~*", "&*", "+@all"});
  TestClient& app = as_new_user(*asked, "app", {"~*", "+get"});
  isolate(*asked);
  run_ms(3000);
  EXPECT_THAT(ask(app, {"GET", "k"}), testing::StartsWith("-CLUSTERDOWN"));
  for (const Words& words : std::vector<Words>{{"CONFIG", "GET", "port"},
                                               {"CLIENT", "LIST"},
                                               {"SLOWLOG", "LEN"},
                                               {"LATENCY", "LATEST"},
                                               {"ACL", "LOG"},
                                               {"CONFIG", "SET", "trust-stale-users", "yes"}}) {
    EXPECT_THAT(ask(app, words), testing::StartsWith("-CLUSTERDOWN")) << words[0];
    EXPECT_NE(ask(admin, words).at(0), '-') << words[0];
  }
  EXPECT_EQ(ask(app, {"GET", "k"}), "$-1\r\n");
}

TEST_F(UserLimits, ANodeWithoutTheLogCallsNoUsersPasswordWrong) {
  start(3, {{"requirepass", "pw"}});
  Member& member = *alive()[0];
  EXPECT_THAT(send(member, {{"AUTH", "app", "pw"}}).take(), testing::StartsWith("-CLUSTERDOWN"));
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  for (Member* each : alive()) {
    ASSERT_TRUE(wait_for([&] { return each->node->access().logins().knows_cluster_login(); }));
    EXPECT_THAT(say(*each, {"AUTH", "app", "pw"}), testing::StartsWith("-WRONGPASS"));
  }
}

TEST_F(UserLimits, AnOptionOpensOnlyTheQueriesAndEventsOfSentinels) {
  start_three({{"requirepass", "pw"}, {"sentinel-without-password", "yes"}});
  EXPECT_THAT(say(*asked, {"SENTINEL", "GET-MASTER-ADDR-BY-NAME", "test"}),
              testing::StartsWith("*2"));
  for (const Words& words : std::vector<Words>{{"GET", "k"},
                                               {"INFO"},
                                               {"SENTINEL", "FAILOVER", "test"},
                                               {"SUBSCRIBE", "+sdown", "c"},
                                               {"PSUBSCRIBE", "*"},
                                               {"PUBLISH", "+sdown", "m"}}) {
    EXPECT_THAT(say(*asked, words), testing::StartsWith("-NOAUTH")) << words[0];
  }
  TestClient& listener = connect(*asked);
  ask(listener, {"SUBSCRIBE", "+switch-master"});
  kill(*leads);
  ASSERT_TRUE(wait_for([&] { return !listener.output().empty(); }));
  EXPECT_THAT(listener.take(), testing::HasSubstr("+switch-master"));
}

}  // namespace
}  // namespace kvorum::server
