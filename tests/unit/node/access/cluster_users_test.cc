// Users in a cluster: a change through any node holds at every node.
#include "server/engine/access/access.h"
#include "tests/unit/node/three_nodes.h"

namespace kvorum::server {
namespace {

using testing::AnyOf;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

class ClusterUsersTest : public ThreeNodes {
 protected:
  static constexpr char kDone[] = "+OK\r\n", kNothing[] = "$-1\r\n";

  void start_with_bob(const std::vector<std::pair<std::string, std::string>>& settings = {}) {
    start_three(settings);
    set_bob(*leads, {"on", ">pw", "~k*", "&*", "+@all"});
    run_ms(200);
  }
  void set_bob(Member& at, Words rules) {
    rules.insert(rules.begin(), {"ACL", "SETUSER", "bob"});
    EXPECT_EQ(say(at, rules), kDone);
  }
  TestClient& bob_at(Member& at) {
    TestClient& client = connect(at);
    EXPECT_EQ(ask(client, {"AUTH", "bob", "pw"}), kDone);
    return client;
  }
  std::string pipeline(TestClient& client, const std::vector<Words>& commands) {
    for (const Words& words : commands) client.send(words);
    return all_replies(client);
  }
  // Cuts the node off, and returns the leader of the others.
  Member& leave_behind(Member& member) {
    isolate(member);
    Member* found = nullptr;
    EXPECT_TRUE(wait_for([&] {
      for (Member* other : alive()) {
        if (other != &member && cluster_of(*other->node).leads()) found = other;
      }
      return found != nullptr;
    }));
    return found != nullptr ? *found : member;
  }
  // As at the first start after an upgrade, so the file is no edit.
  void restart_with_file(Member& member, const std::string& text) {
    kill(member);
    ASSERT_TRUE(member.host.disk.remove(member.options.values().data_dir + "/settings-read").ok());
    member.host.disk.set_contents("users.acl", text);
    set(member, "aclfile", "users.acl");
    open(member);
    ASSERT_TRUE(wait_for([&] { return settled(); }));
  }
  static auto cannot_tell() { return AnyOf(StartsWith("-CLUSTERDOWN"), StartsWith("-TRYAGAIN")); }
};

TEST_F(ClusterUsersTest, GrantHoldsAtOnceAtANodeThatHasNotHeardOfIt) {
  start_with_bob();
  TestClient& bob = bob_at(*asked);
  held.push_back({leads->id, asked->id});
  set_bob(*third, {"~more", ">second"});
  bob.send({"GET", "more"});
  TestClient& other = send(*asked, {{"AUTH", "bob", "second"}});
  run_ms(10);
  heal();
  EXPECT_EQ(all_replies(bob), kNothing);
  EXPECT_EQ(all_replies(other), kDone);
}

TEST_F(ClusterUsersTest, WithdrawalReachesTransactionsScriptsAndRetries) {
  start_with_bob();
  TestClient &queued = bob_at(*asked), &bob = bob_at(*asked);
  pipeline(queued, {{"MULTI"}, {"SET", "k1", "v"}});
  EXPECT_EQ(ask(bob, {"ONCE", "id", "INCR", "k2"}), ":1\r\n");
  set_bob(*third, {"resetkeys"});
  EXPECT_THAT(ask(queued, {"EXEC"}), HasSubstr("NOPERM"));
  EXPECT_THAT(ask(bob, {"EVAL", "return redis.call('set', 'k1', 1)", "0"}),
              HasSubstr("ACL failure in script"));
  EXPECT_THAT(ask(bob, {"ONCE", "id", "INCR", "k2"}), StartsWith("-NOPERM"));
  EXPECT_EQ(say(*asked, {"GET", "k1"}), kNothing);
  EXPECT_EQ(say(*asked, {"ONCE", "id", "INCR", "k2"}), ":2\r\n");  // another user's id
}

class ClusterUsersFailoverTest : public ClusterUsersTest,
                                 public testing::WithParamInterface<bool> {};
INSTANTIATE_TEST_SUITE_P(LeaderFails, ClusterUsersFailoverTest, testing::Bool());

TEST_P(ClusterUsersFailoverTest, WithdrawalReachesThoseWhoWaitAndListen) {
  start_with_bob();
  TestClient &waiter = bob_at(*asked), &listener = bob_at(*asked), &monitor = bob_at(*asked);
  TestClient& queued = bob_at(*asked);
  pipeline(queued, {{"MULTI"}, {"SET", "k1", "v"}});
  waiter.send({"BLPOP", "klist", "0"});
  ask(listener, {"SUBSCRIBE", "c"});
  EXPECT_EQ(ask(monitor, {"MONITOR"}), kDone);
  if (GetParam()) {
    kill(*leads);
    ASSERT_TRUE(wait_for([&] { return settled(); }));
    run_ms(200);
  }
  EXPECT_EQ(say(*third, {"PUBLISH", "c", "before"}), ":1\r\n");
  run_ms(10);
  EXPECT_EQ(listener.take(), message("before"));
  EXPECT_FALSE(monitor.closed());

  set_bob(*third, {"resetkeys", "resetchannels", "-monitor"});
  EXPECT_EQ(say(*asked, {"RPUSH", "klist", "secret"}), ":1\r\n");
  say(*asked, {"PUBLISH", "c", "secret"});
  EXPECT_THAT(all_replies(waiter), StartsWith("-NOPERM"));
  EXPECT_THAT(ask(queued, {"EXEC"}), HasSubstr("NOPERM"));
  EXPECT_TRUE(listener.closed() && monitor.closed());
  EXPECT_THAT(listener.take() + monitor.take(), Not(HasSubstr("secret")));
  EXPECT_EQ(say(*third, {"LLEN", "klist"}), ":1\r\n");
}

TEST_F(ClusterUsersTest, WaiterOfADeletedUserTakesNothing) {
  start_with_bob();
  TestClient& waiter = bob_at(*asked);
  waiter.send({"BLPOP", "klist", "0"});
  run_ms(10);
  all_replies(send(*leads, {{"ACL", "DELUSER", "bob"}, {"RPUSH", "klist", "job"}}));
  EXPECT_TRUE(wait_for([&] { return waiter.closed(); }));
  EXPECT_EQ(say(*third, {"LLEN", "klist"}), ":1\r\n");
}

TEST_F(ClusterUsersTest, PipelineSeesEachChangeInItsPlace) {
  start_with_bob();
  const std::string denied = "-NOPERM No permissions to access a key\r\n";
  EXPECT_EQ(pipeline(bob_at(*asked), {{"SET", "a", "1"},
                                      {"ACL", "SETUSER", "bob", "~a"},
                                      {"SET", "a", "2"},
                                      {"ACL", "SETUSER", "bob", "resetkeys"},
                                      {"SET", "a", "3"},
                                      {"GET", "a"},
                                      {"ACL", "SETUSER", "eve", "on", ">x", "~a", "+get"},
                                      {"AUTH", "eve", "x"},
                                      {"GET", "a"}}),
            base::concat(denied, kDone, kDone, kDone, denied, denied, kDone, kDone, "$1\r\n2\r\n"));
  // A login does not reach back to the commands that are under way.
  EXPECT_EQ(pipeline(connect(*asked), {{"SET", "b", "1"}, {"AUTH", "bob", "pw"}, {"DEL", "b"}}),
            base::concat(kDone, kDone, denied));
}

TEST_F(ClusterUsersTest, WhoDeletesHisOwnUserGetsTheReply) {
  start_with_bob();
  TestClient& bob = bob_at(*asked);
  bob.send({"ACL", "DELUSER", "bob"});
  bob.send({"SET", "k", "v"});
  EXPECT_TRUE(wait_for([&] { return bob.closed(); }));
  run_ms(10);
  EXPECT_THAT(bob.take(), StartsWith(":1\r\n"));
  EXPECT_EQ(say(*third, {"GET", "k"}), kNothing);
}

TEST_F(ClusterUsersTest, LoadReadsTheFileOfTheNodeThatIsAsked) {
  start_with_bob();
  restart_with_file(*asked, "user eve on >x ~* +@all\n");
  EXPECT_TRUE(wait_for([&] { return has_logged(*asked, "in force: user eve, user bob"); }));
  EXPECT_THAT(say(*asked, {"AUTH", "eve", "x"}), StartsWith("-WRONGPASS"));
  EXPECT_THAT(say(*third, {"ACL", "LOAD"}), HasSubstr("not configured to use an ACL file"));
  EXPECT_EQ(say(*asked, {"ACL", "LOAD"}), kDone);
  EXPECT_EQ(say(*third, {"ACL", "USERS"}), "*2\r\n$7\r\ndefault\r\n$3\r\neve\r\n");
  asked->host.disk.set_contents("users.acl", "user bob on\nuser eve nonsense\n");
  EXPECT_THAT(say(*asked, {"ACL", "LOAD"}), HasSubstr("no user was changed"));
  EXPECT_EQ(say(*leads, {"AUTH", "eve", "x"}), kDone);
}

TEST_F(ClusterUsersTest, DenialAtTheLeaderIsLoggedAtTheClientsNode) {
  start_with_bob();
  ask(bob_at(*asked), {"EVAL", "return redis.call('set', 'forbidden', 1)", "0"});
  EXPECT_THAT(say(*asked, {"ACL", "LOG"}),
              testing::AllOf(HasSubstr("forbidden"), HasSubstr("lua")));
  EXPECT_EQ(say(*leads, {"ACL", "LOG"}), "*0\r\n");
}

TEST_P(ClusterUsersFailoverTest, CutOffNodeNeitherAllowsNorDenies) {
  start_with_bob({{"read-consistency", "prefix"}});
  Member& lonely = GetParam() ? *leads : *asked;
  TestClient &bob = bob_at(lonely), &monitor = bob_at(lonely);
  ask(monitor, {"MONITOR"});
  set_bob(leave_behind(lonely), {"resetkeys", "~more", ">second", "-monitor"});
  run_ms(2 * lonely.options.values().heartbeat_ms + 5);
  EXPECT_THAT(ask(bob, {"GET", "k"}), cannot_tell());
  EXPECT_THAT(ask(bob, {"GET", "more"}), cannot_tell());
  EXPECT_THAT(say(lonely, {"AUTH", "bob", "second"}), cannot_tell());
  EXPECT_EQ(ask(bob, {"PING", "secret"}), "$6\r\nsecret\r\n");
  TestClient& local = connect(lonely);
  local.session().connection.unix_socket = true;
  EXPECT_EQ(ask(local, {"GET", "k"}), kNothing);
  heal();
  EXPECT_TRUE(wait_for([&] { return settled() && monitor.closed(); }));
  EXPECT_THAT(monitor.take(), Not(HasSubstr("secret")));
  EXPECT_THAT(ask(bob, {"GET", "k"}), StartsWith("-NOPERM"));
  EXPECT_EQ(ask(bob, {"GET", "more"}), kNothing);
}

TEST_F(ClusterUsersTest, StaleUsersAreTrustedOnRequest) {
  start_with_bob({{"read-consistency", "prefix"}, {"trust-stale-users", "yes"}});
  isolate(*asked);
  set_bob(*leads, {"resetkeys"});
  run_ms(2000);
  TestClient& bob = bob_at(*asked);
  EXPECT_EQ(ask(bob, {"GET", "k"}), kNothing);
  EXPECT_THAT(ask(bob, {"GET", "other"}), StartsWith("-NOPERM"));
  EXPECT_THAT(say(*asked, {"AUTH", "bob", "wrong"}), StartsWith("-WRONGPASS"));
}

TEST_F(ClusterUsersTest, WipedNodeGetsTheUsersAndEndsSessionsThatCameTooEarly) {
  start_with_bob();
  EXPECT_EQ(say(*leads, {"ACL", "SETUSER", "default", "off"}), kDone);
  kill(*asked);
  empty_disk(*asked);
  open(*asked);
  TestClient &early = connect(*asked), &silent = connect(*asked);
  early.send({"CLIENT", "ID"});
  EXPECT_TRUE(wait_for([&] { return settled() && early.closed(); }));
  EXPECT_THAT(ask(silent, {"GET", "k"}), StartsWith("-NOAUTH"));
  EXPECT_THAT(say(*asked, {"GET", "k"}), StartsWith("-NOAUTH"));
  EXPECT_EQ(ask(bob_at(*asked), {"SET", "k", "v"}), kDone);
}

TEST_F(ClusterUsersTest, BeforeVersion17OnlyTheFileOfALeaderSeedsTheLog) {
  builds = {{1, 16}, {2, 16}, {3, 16}};
  start_three();
  restart_with_file(*asked, "user bob on >pw ~k* +@all\n");
  EXPECT_THAT(say(*third, {"AUTH", "bob", "pw"}), StartsWith("-WRONGPASS"));
  EXPECT_THAT(ask(bob_at(*asked), {"SET", "other", "v"}), StartsWith("-NOPERM"));
  cluster_of(*leads->node).transfer(asked->id);
  ASSERT_TRUE(wait_for([&] { return third->node->access().users().in_log(); }));
  EXPECT_EQ(ask(bob_at(*third), {"SET", "k", "v"}), kDone);
}

TEST_F(ClusterUsersTest, UserWhomTheLeaderDoesNotKnowReachesNoIndex) {
  builds = {{1, 16}, {2, 16}, {3, 16}};
  start_three();
  ASSERT_EQ(say(*leads, {"FT.CREATE", "all", "SCHEMA", "t", "TAG"}), kDone);
  restart_with_file(*asked, "user bob on >pw ~k* +@all\n");
  TestClient& bob = bob_at(*asked);
  const auto refused = HasSubstr("not in the log yet");
  EXPECT_THAT(ask(bob, {"FT.CREATE", "other", "SCHEMA", "t", "TAG"}), refused);
  EXPECT_THAT(ask(bob, {"FT.SEARCH", "all", "*"}), refused);
  EXPECT_THAT(ask(bob, {"FT.CURSOR", "READ", "all", "1"}), refused);
  EXPECT_THAT(ask(bob, {"FT.DROPINDEX", "all", "DD"}), refused);
  EXPECT_EQ(ask(bob, {"FT._LIST"}), "*1\r\n+all\r\n");
}

TEST_F(ClusterUsersTest, AForwardedConfigSetCarriesNoPasswordAndNoSecret) {
  start_three();
  TestClient& client = connect(*asked);
  ASSERT_EQ(ask(client, {"ACL", "WHOAMI"}), "$7\r\ndefault\r\n");
  ASSERT_TRUE(
      wait_for([&] { return asked->node->access().logins().is_verified(client.session().login); }));
  held.push_back({asked->id, leads->id});
  client.send({"CONFIG", "SET", "requirepass", "hush-1", "masterauth", "hush-2"});
  run_ms(10);
  EXPECT_THAT(asked->host.unsent[leads->id], HasSubstr("requirepass-hash"));
  EXPECT_THAT(asked->host.unsent[leads->id], testing::Not(HasSubstr("hush")));
  held.clear();
  ASSERT_TRUE(wait_for([&] { return !client.output().empty(); }));
  EXPECT_EQ(client.take(), kDone);
  EXPECT_THAT(ask(client, {"CONFIG", "GET", "masterauth"}), HasSubstr("hush-2"));
  EXPECT_EQ(say(*third, {"AUTH", "hush-1"}), kDone);
}

TEST_F(ClusterUsersTest, AFollowerThatIsBehindDoesNotAcceptAWithdrawnRequirepass) {
  start_three();
  TestClient& admin = connect(*leads);
  ASSERT_EQ(ask(admin, {"CONFIG", "SET", "requirepass", "old"}), kDone);
  ASSERT_EQ(say(*asked, {"AUTH", "old"}), kDone);
  held.push_back({leads->id, asked->id});
  ASSERT_EQ(ask(admin, {"CONFIG", "SET", "requirepass", "new"}), kDone);
  TestClient& late = connect(*asked);
  late.send({"AUTH", "old"});
  run_ms(50);
  EXPECT_EQ(late.output(), "");
  held.clear();
  ASSERT_TRUE(wait_for([&] { return !late.output().empty(); }));
  EXPECT_THAT(late.take(), StartsWith("-WRONGPASS"));
}

TEST_F(ClusterUsersTest, AFollowerThatIsBehindAdmitsNoNewConnectionAfterTheFirstPassword) {
  start_three();
  TestClient& earlier = connect(*asked);
  ASSERT_EQ(ask(earlier, {"GET", "k"}), "$-1\r\n");
  held.push_back({leads->id, asked->id});
  ASSERT_EQ(say(*leads, {"CONFIG", "SET", "requirepass", "first"}), kDone);
  TestClient &reader = connect(*asked), &writer = connect(*asked), &owner = connect(*asked);
  reader.send({"GET", "k"});
  writer.send({"SET", "k", "a stranger's"});
  owner.send({"AUTH", "first"});
  run_ms(10);
  held.clear();
  run_ms(100);
  EXPECT_THAT(reader.take(), StartsWith("-NOAUTH"));
  EXPECT_THAT(writer.take(), StartsWith("-NOAUTH"));
  EXPECT_EQ(owner.take(), kDone);
  EXPECT_EQ(ask(earlier, {"GET", "k"}), "$-1\r\n");
}

TEST_F(ClusterUsersTest, ARepeatedPublishThatIsRefusedHasAnUnknownOutcome) {
  start_with_bob();
  TestClient& listener = connect(*leads);
  ask(listener, {"SUBSCRIBE", "news"});
  TestClient& publisher = connect(*asked);
  held.push_back({leads->id, asked->id});
  publisher.send({"PUBLISH", "news", "once"});
  ASSERT_TRUE(wait_for([&] { return listener.output().contains("once"); }));
  ASSERT_EQ(say(*leads, {"ACL", "SETUSER", "default", "-publish"}), kDone);
  cut(leads->id, asked->id);
  held.clear();
  ASSERT_TRUE(wait_for([&] { return !publisher.output().empty(); }));
  EXPECT_THAT(publisher.take(), StartsWith("-TIMEOUT"));
}

TEST_F(ClusterUsersTest, ARepeatedTransactionThatPublishesAndIsRefusedHasAnUnknownOutcome) {
  start_with_bob();
  TestClient& listener = connect(*leads);
  ask(listener, {"SUBSCRIBE", "news"});
  TestClient& publisher = connect(*asked);
  ask(publisher, {"MULTI"});
  ask(publisher, {"PUBLISH", "news", "once"});
  held.push_back({leads->id, asked->id});
  publisher.send({"EXEC"});
  ASSERT_TRUE(wait_for([&] { return listener.output().contains("once"); }));
  ASSERT_EQ(say(*leads, {"ACL", "SETUSER", "default", "-publish"}), kDone);
  cut(leads->id, asked->id);
  held.clear();
  ASSERT_TRUE(wait_for([&] { return !publisher.output().empty(); }));
  EXPECT_THAT(publisher.take(), StartsWith("-TIMEOUT"));
}

TEST_F(ClusterUsersTest, RequirepassHoldsAtAllNodesAndReplacesTheDefaultUsersPasswords) {
  start_with_bob();
  TestClient& admin = bob_at(*asked);
  EXPECT_EQ(ask(admin, {"CONFIG", "SET", "requirepass", "local"}), kDone);
  run_ms(10);
  for (Member* member : everyone()) EXPECT_THAT(say(*member, {"GET", "k"}), StartsWith("-NOAUTH"));
  EXPECT_EQ(pipeline(connect(*third), {{"AUTH", "local"}, {"SET", "a", "1"}}), "+OK\r\n+OK\r\n");

  EXPECT_EQ(ask(admin, {"ACL", "SETUSER", "default", "resetpass", ">own"}), kDone);
  EXPECT_EQ(ask(admin, {"CONFIG", "SET", "requirepass", "shared"}), kDone);
  run_ms(10);
  for (Member* member : everyone()) {
    EXPECT_EQ(say(*member, {"AUTH", "shared"}), kDone);
    EXPECT_THAT(say(*member, {"AUTH", "own"}), StartsWith("-WRONGPASS"));
    EXPECT_THAT(say(*member, {"AUTH", "local"}), StartsWith("-WRONGPASS"));
  }
}

TEST_F(ClusterUsersTest, ChangeWaitsForAMajorityThoughWritesDoNot) {
  start_with_bob({{"write-quorum", "1"}});
  asked->disk_stuck = third->disk_stuck = true;
  TestClient& plain = send(*leads, {{"ACL", "SETUSER", "bob", "-get"}});
  TestClient& queued =
      send(*leads, {{"MULTI"}, {"SET", "k", "v"}, {"ACL", "SETUSER", "bob", "-set"}, {"EXEC"}});
  EXPECT_EQ(say(*leads, {"SET", "a", "1"}), kDone);
  run_ms(20);
  EXPECT_EQ(plain.output(), "");
  EXPECT_THAT(queued.output(), Not(HasSubstr("*2")));
  asked->disk_stuck = false;
  EXPECT_EQ(all_replies(plain), kDone);
  EXPECT_THAT(all_replies(queued), HasSubstr("*2"));
}

TEST_F(ClusterUsersTest, RequirepassWaitsForAMajorityThoughWritesDoNot) {
  start_three({{"write-quorum", "1"}});
  TestClient& writer = connect(*leads);
  TestClient& admin = connect(*leads);
  asked->disk_stuck = third->disk_stuck = true;
  ASSERT_EQ(ask(writer, {"SET", "a", "1"}), kDone);
  admin.send({"CONFIG", "SET", "requirepass", "new"});
  run_ms(20);
  EXPECT_EQ(admin.output(), "");
  asked->disk_stuck = false;
  EXPECT_EQ(all_replies(admin), kDone);
}

TEST_F(ClusterUsersTest, RightIsWithdrawnWhileAWriteQuorumOfAllIsMissing) {
  start_with_bob({{"write-quorum", "all"}});
  kill(*third);
  run_ms(2000);
  set_bob(*asked, {"resetkeys"});
  EXPECT_THAT(ask(bob_at(*asked), {"GET", "k"}), StartsWith("-NOPERM"));
}

TEST_F(ClusterUsersTest, NothingRunsBehindASelectThatCameBeforeTheUsersWereLoaded) {
  start_with_bob();
  kill(*asked);
  open(*asked);
  TestClient& client = send(*asked, {{"SELECT", "1"}});
  EXPECT_THAT(client.take(), StartsWith("-LOADING"));
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  client.send({"SET", "k", "v"});
  EXPECT_EQ(say(*third, {"GET", "k"}), kNothing);
  EXPECT_TRUE(client.closed());
}

TEST_F(ClusterUsersTest, ProtectedModeJudgesWhoCameWhileTheUsersWereLoaded) {
  start_with_bob({{"protected-mode", "yes"}});
  kill(*asked);
  open(*asked);
  TestClient &near = connect(*asked), &far = connect(*asked);
  near.session().connection.loopback = true;
  far.session().connection.loopback = false;
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  EXPECT_TRUE(far.closed());
  EXPECT_EQ(ask(near, {"GET", "k"}), kNothing);
}

}  // namespace
}  // namespace kvorum::server
