// Commands that wait, or are under way, while leaders and connections come and go.
#include "server/cluster/forwarding/forwarding.h"
#include "tests/unit/node/cluster_fixture.h"

namespace kvorum::server {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

class ClusterWaitingTest : public ClusterFixture {
 protected:
  using Words = std::vector<std::string>;
  static constexpr std::string_view kUnknown =
      "-TIMEOUT The leader was lost; the outcome of the command is unknown.\r\n";

  void start_three(const std::vector<std::pair<std::string, std::string>>& settings = {}) {
    start(3, settings);
    find_roles();
  }
  void find_roles() {
    ASSERT_TRUE(wait_for([&] { return settled(); }));
    run_ms(20);
    old_ = leader();
    std::vector<Member*> others = alive();
    std::erase(others, old_);
    asked_ = others[0];
    third_ = others[1];
  }
  TestClient& begin(Member& at, const std::vector<Words>& pipeline) {
    TestClient& client = connect(at);
    for (const Words& words : pipeline) client.send(words);
    run_ms(20);
    return client;
  }
  TestClient& worker(Member& at) { return begin(at, {{"BLPOP", "q", "0"}}); }
  std::string say(const Words& words) { return ask(connect(*leader()), words); }
  static std::string job(std::string_view letter) {
    return base::concat("*2\r\n$1\r\nq\r\n$1\r\n", letter, "\r\n");
  }
  void expect_still_waiting(TestClient& client) {
    EXPECT_EQ(client.take(), "");
    say({"RPUSH", "q", "y", "z"});
    run_ms(20);
    EXPECT_EQ(client.take(), job("y"));
    EXPECT_EQ(say({"LPOP", "q"}), "$1\r\nz\r\n");
  }
  void wait_for_next_leader() {
    ASSERT_TRUE(wait_for([&] { return settled(); }));
    run_ms(100);  // two heartbeats
  }
  void kill_leader() {
    kill(*leader());
    held.clear();
    wait_for_next_leader();
  }
  // What the leader sends is lost; it learns of its successor at once.
  void depose_unheard_leader() {
    ASSERT_TRUE(wait_for([&] { return leader() != nullptr && leader() != old_; }));
    isolate(*old_);
    heal();
    wait_for_next_leader();
  }
  static std::string id_of(TestClient& client) { return std::to_string(client.session().id); }

  Member *old_ = nullptr, *asked_ = nullptr, *third_ = nullptr;
};

TEST_F(ClusterWaitingTest, OnlyTheUnexecutedPartOfAPipelineIsSentAgain) {
  start_three();
  held = {{old_->id, asked_->id}};
  TestClient& client = begin(*asked_, {{"INCR", "n"}, {"INCR", "n"}});
  held.push_back({asked_->id, old_->id});
  for (const char* command : {"GET", "INCR", "INCR"}) client.send({command, "n"});
  run_ms(20);
  kill_leader();
  EXPECT_EQ(client.take(), ":1\r\n:2\r\n$1\r\n2\r\n:3\r\n:4\r\n");
}

TEST_F(ClusterWaitingTest, ANewLeaderFindsItsClientsCommandInWhatWasNotCommitted) {
  start_three();
  TestClient& client = worker(*asked_);
  held = {{asked_->id, old_->id}, {old_->id, third_->id}};
  begin(*old_, {{"RPUSH", "q", "a", "b"}});
  kill_leader();
  ASSERT_EQ(leader(), asked_);
  EXPECT_EQ(client.take(), job("a"));
  EXPECT_EQ(say({"LLEN", "q"}), ":1\r\n");
}

TEST_F(ClusterWaitingTest, TransactionsAreSentAgain) {
  for (const bool at_next_leader : {false, true}) {
    members.empty() ? start_three() : find_roles();
    say({"DEL", "n", "w"});
    TestClient& watching = begin(*asked_, {{"WATCH", "w"}, {"MULTI"}, {"INCR", "w"}});
    TestClient& plain = begin(*asked_, {{"MULTI"}, {"INCR", "n"}});
    TestClient& publishing = begin(*asked_, {{"MULTI"}, {"DEL", "no"}, {"PUBLISH", "c", "m"}});
    held = {{asked_->id, old_->id}, {old_->id, (at_next_leader ? third_ : asked_)->id}};
    for (TestClient* client : {&watching, &plain, &publishing}) {
      client->take();
      client->send({"EXEC"});
    }
    begin(*old_, {{"SET", "decides", "the election"}});
    kill_leader();
    ASSERT_EQ(leader() == asked_, at_next_leader);
    EXPECT_EQ(watching.take(), "*1\r\n:1\r\n");
    EXPECT_EQ(plain.take(), "*1\r\n:1\r\n");
    EXPECT_EQ(publishing.take(), "*2\r\n:0\r\n:0\r\n");
    open(*old_);
  }
}

TEST_F(ClusterWaitingTest, AWorkerOutlivesEitherConnectionToALeaderThatStays) {
  start_three();
  for (const auto& [from, to] : {Way{old_->id, asked_->id}, Way{asked_->id, old_->id}}) {
    TestClient& client = worker(*asked_);
    cut(from, to);
    run_ms(500);
    ASSERT_EQ(leader(), old_);
    expect_still_waiting(client);
  }
}

TEST_F(ClusterWaitingTest, ALeaderThatStaysDoesNotExecuteTwiceWhatWasNotCommittedYet) {
  start_three();
  for (Member* member : alive()) member->disk_stuck = true;
  TestClient& client = begin(*asked_, {{"INCR", "n"}});
  cut(asked_->id, old_->id);
  run_ms(200);
  for (Member* member : alive()) member->disk_stuck = false;
  run_ms(100);
  EXPECT_EQ(client.take(), ":1\r\n");
  EXPECT_EQ(say({"GET", "n"}), "$1\r\n1\r\n");
}

TEST_F(ClusterWaitingTest, ALeaderThatIsElectedAgainRefusesWhatWasStillInTheSocket) {
  start_three();
  held = {{asked_->id, old_->id}};
  TestClient& client = begin(*asked_, {{"INCR", "n"}});
  for (Member* next : {third_, old_}) {
    ASSERT_TRUE(cluster_of(*leader()->node).transfer(next->id));
    run_ms(100);
    ASSERT_EQ(leader(), next);
  }
  EXPECT_EQ(client.take(), ":1\r\n");
  held.clear();
  run_ms(50);
  EXPECT_EQ(say({"GET", "n"}), "$1\r\n1\r\n");
}

TEST_F(ClusterWaitingTest, TheWorkersOfAFollowerGoWithIt) {
  start_three();
  worker(*asked_);
  kill(*asked_);
  open(*asked_);
  wait_for_next_leader();
  expect_still_waiting(worker(*asked_));
}

TEST_F(ClusterWaitingTest, AWorkerThatHasOnlyDeletedAnExpiredKeyIsSentAgain) {
  start_three();
  say({"SET", "q", "v", "PX", "50"});
  TestClient& client = connect(*asked_);
  // Without a tick, which would delete the key.
  for (Member* member : alive()) {
    member->host.wall_now_us += 50'000;
    member->host.monotonic_now_us += 50'000;
  }
  const storage::Lsn before = old_->node->log().last().lsn;
  client.send({"BLPOP", "q", "0"});
  for (int turn = 0; turn < 10; ++turn) pump();
  ASSERT_EQ(old_->node->log().last().lsn, before.next());
  kill_leader();
  expect_still_waiting(client);
}

TEST_F(ClusterWaitingTest, EachCommandOfAPipelineWaitsItsOwnTimeOverAFailover) {
  start_three();
  const int64_t begin_us = asked_->host.monotonic_now_us;
  TestClient& client = begin(*asked_, {{"BLPOP", "q", "2"}, {"BLMPOP", "1", "1", "q", "LEFT"}});
  kill_leader();
  for (const double ms : {2000, 3000}) {
    ASSERT_TRUE(wait_for([&] { return !client.output().empty(); }));
    EXPECT_EQ(client.take(), "*-1\r\n");
    EXPECT_NEAR(static_cast<double>(asked_->host.monotonic_now_us - begin_us) / 1000, ms + 15, 15);
  }
}

TEST_F(ClusterWaitingTest, WorkersOfAllNodesKeepTheirOrderOverManyElections) {
  start_three({{"write-timeout-ms", "1500"}});
  std::vector<TestClient*> workers;
  for (Member* at : {asked_, old_, third_, old_, asked_}) workers.push_back(&worker(*at));
  for (int round = 0; round < 8; ++round) {
    cluster_of(*leader()->node).step_down();
    wait_for_next_leader();
  }
  say({"RPUSH", "q", "0", "1", "2", "3", "4"});
  run_ms(20);
  for (size_t i = 0; i < workers.size(); ++i) EXPECT_EQ(workers[i]->take(), job(std::to_string(i)));
}

// The consumers are new, so XREADGROUP makes a record before it waits.
TEST_F(ClusterWaitingTest, ReadersOfAStreamOutliveTheLeader) {
  start_three();
  say({"XGROUP", "CREATE", "s", "g", "$", "MKSTREAM"});
  const auto consumer = [&](Member& at, const char* name) -> TestClient& {
    return begin(at, {{"XREADGROUP", "GROUP", "g", name, "BLOCK", "9000", "STREAMS", "s", ">"}});
  };
  TestClient& first = consumer(*asked_, "first");
  TestClient& second = consumer(*third_, "second");
  TestClient& reader = begin(*asked_, {{"XREAD", "BLOCK", "0", "STREAMS", "s", "$"}});
  kill_leader();
  for (const char* id : {"1-1", "2-2"}) say({"XADD", "s", id, "field", "value"});
  run_ms(20);
  EXPECT_THAT(first.take(), HasSubstr("1-1"));
  EXPECT_THAT(second.take(), HasSubstr("2-2"));
  EXPECT_THAT(reader.take(), HasSubstr("1-1"));
}

TEST_F(ClusterWaitingTest, WorkersWhosePopIsUndoneGoOnWaiting) {
  start_three();
  TestClient& local = begin(*old_, {{"BLPOP", "q", "0"}, {"PING"}});
  TestClient& remote = worker(*asked_);
  held = {{old_->id, asked_->id}, {old_->id, third_->id}};
  // The SELECT keeps the push from being repeated at the next leader.
  TestClient& producer = begin(*old_, {{"RPUSH", "q", "a", "b"}, {"SELECT", "0"}});
  depose_unheard_leader();
  EXPECT_THAT(producer.take(), StartsWith("-TRYAGAIN"));
  say({"RPUSH", "q", "c"});
  run_ms(20);
  EXPECT_EQ(local.take(), job("c") + "+PONG\r\n");
  expect_still_waiting(remote);
}

TEST_F(ClusterWaitingTest, ATimeoutThatADeposedLeaderCannotConfirmComesFromTheNextOne) {
  start_three({{"lease-based-reads", "no"}});
  TestClient& client = begin(*old_, {{"BLPOP", "q", "0.1"}});
  held = {{old_->id, asked_->id}, {old_->id, third_->id}};
  depose_unheard_leader();
  EXPECT_EQ(client.take(), "*-1\r\n");
}

// Dragonfly 8273: a waiter of a former leader took an element out of what was replicated.
TEST_F(ClusterWaitingTest, AFormerLeaderServesNobodyFromTheRecordsThatItApplies) {
  start_three();
  TestClient& client = worker(*old_);
  ASSERT_TRUE(cluster_of(*old_->node).transfer(third_->id));
  run_ms(100);
  expect_still_waiting(client);
  run_ms(100);
  EXPECT_EQ(old_->node->keyspace().digest(), third_->node->keyspace().digest());
}

TEST_F(ClusterWaitingTest, WhereOrphansAreMergedOnlyWaitersAreSentAgain) {
  start_three({{"write-quorum", "1"}, {"divergence", "merge"}});
  TestClient& waiting = worker(*asked_);
  held = {{old_->id, asked_->id}, {old_->id, third_->id}};
  TestClient& writing = begin(*asked_, {{"INCR", "n"}});
  kill_leader();
  EXPECT_EQ(writing.take(), kUnknown);
  expect_still_waiting(waiting);
}

TEST_F(ClusterWaitingTest, AWorkerOutlastsAnOutageOfItsNode) {
  start_three();
  TestClient& client = worker(*asked_);
  isolate(*asked_);
  run_ms(3000);
  heal();
  run_ms(1000);
  expect_still_waiting(client);
}

TEST_F(ClusterWaitingTest, AWorkerFromBeforeTheUpgradeOutlivesTheLeader) {
  builds = {{3, storage::kOldestRunningVersion}};
  start_three();
  kill(*members[2]);
  members[2]->host.newest = storage::newest_version();
  open(*members[2]);
  find_roles();
  TestClient& client = worker(*asked_);
  ASSERT_EQ(cluster_of(*old_->node).version(), storage::kOldestRunningVersion);
  ASSERT_EQ(say({"MEMBER", "UPGRADE"}), kOk);
  run_ms(100);
  kill_leader();
  expect_still_waiting(client);
}

TEST_F(ClusterWaitingTest, AWaiterShowsAtItsOwnNode) {
  start_three();
  TestClient& client = begin(*asked_, {{"SET", "k", "v"}, {"BLPOP", "q", "0"}, {"DEL", "k"}});
  EXPECT_EQ(client.take(), kOk) << "the reply before it is not held back";
  EXPECT_TRUE(client.session().awaits_key());
  TestClient& admin = connect(*asked_);
  EXPECT_THAT(ask(admin, {"CLIENT", "LIST", "ID", id_of(client)}),
              testing::AllOf(HasSubstr(" flags=b "), HasSubstr(" cmd=blpop ")));
  EXPECT_THAT(ask(admin, {"INFO", "clients"}), HasSubstr("blocked_clients:1\r"));
  EXPECT_THAT(say({"INFO", "clients"}), HasSubstr("blocked_clients:0\r"));
  ask(admin, {"RPUSH", "q", "a"});
  EXPECT_THAT(ask(admin, {"INFO", "clients"}), HasSubstr("blocked_clients:0\r"));
}

TEST_F(ClusterWaitingTest, ClientUnblockEndsForwardedWaitsOneByOne) {
  start_three();
  TestClient& client = begin(
      *asked_,
      {{"BLPOP", "q", "0"}, {"BRPOPLPUSH", "q", "r", "0"}, {"WAIT", "9", "0"}, {"INCR", "n"}});
  const auto unblock = [&](const char* how) {
    const std::string reply = ask(connect(*asked_), {"CLIENT", "UNBLOCK", id_of(client), how});
    run_ms(20);
    return reply + client.take();
  };
  EXPECT_EQ(unblock("ERROR"), ":1\r\n-UNBLOCKED client unblocked via CLIENT UNBLOCK\r\n");
  EXPECT_EQ(unblock("TIMEOUT"), ":1\r\n*-1\r\n");
  EXPECT_EQ(unblock("TIMEOUT"), ":1\r\n:2\r\n:1\r\n");
  EXPECT_EQ(unblock("TIMEOUT"), ":0\r\n");
  expect_still_waiting(worker(*third_));
}

TEST_F(ClusterWaitingTest, ClientUnblockComesTooLateForAWorkerThatWasServed) {
  start_three();
  TestClient& client = worker(*asked_);
  for (Member* member : alive()) member->disk_stuck = true;
  begin(*old_, {{"RPUSH", "q", "a"}});
  TestClient& admin = begin(*asked_, {{"CLIENT", "UNBLOCK", id_of(client)}});
  for (Member* member : alive()) member->disk_stuck = false;
  run_ms(20);
  EXPECT_EQ(admin.take(), ":0\r\n");
  EXPECT_EQ(client.take(), job("a"));
}

}  // namespace
}  // namespace kvorum::server
