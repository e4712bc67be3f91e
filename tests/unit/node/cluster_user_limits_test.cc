// Ways in which a user might get more than its rights, or the cluster lose its users.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/engine/session/command_categories.h"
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
  const Words question = {"CONFIG", "GET", "cluster-secret", "requirep*"};
  EXPECT_EQ(ask(as_new_user(*asked, "exporter", {"+config|get"}), question), "*0\r\n");
  EXPECT_THAT(ask(as_new_user(*asked, "admin", {"~*", "&*", "+@all"}), question),
              testing::HasSubstr("$6\r\nsecret\r\n"));
}

TEST_F(UserLimits, AFollowersConfiguredUsersAreNotLostToALeaderWithoutAny) {
  start_three();
  kill(*asked);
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

}  // namespace
}  // namespace kvorum::server
