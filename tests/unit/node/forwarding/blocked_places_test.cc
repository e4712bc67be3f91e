// Once a reply shows a client as blocked, that holds for all nodes.
#include "storage/disk/cluster_version.h"
#include "tests/unit/node/witness_fixture.h"

namespace kvorum::server {
namespace {

using testing::EndsWith;
using testing::HasSubstr;

class BlockedPlacesTest : public WitnessFixture {
 protected:
  void stall_followers(bool stall) { asked->disk_stuck = third->disk_stuck = stall; }
  static std::string id_of(TestClient& client) { return std::to_string(client.session().id); }
  // REQUIRES: no other client of that node is blocked.
  bool is_listed(Member& at, TestClient& client) {
    const bool flagged = say(at, {"CLIENT", "LIST", "ID", id_of(client)}).contains(" flags=b ");
    EXPECT_EQ(say(at, {"INFO", "clients"}).contains("blocked_clients:1\r"), flagged);
    return flagged;
  }
  // The leader does not get the command for a while.
  void expect_listed_only_on_arrival(Member& at, const Words& command, const Words& filler) {
    SCOPED_TRACE(command[0]);
    TestClient& client = connect(at);
    ask(client, {"CLIENT", "CONSISTENCY", "prefix"});  // so that it waits for no read index
    held = {{at.id, leads->id}};
    client.send(command);
    run_ms(10);
    EXPECT_FALSE(is_listed(at, client));
    held.clear();
    run_ms(20);
    EXPECT_TRUE(is_listed(at, client));
    say(*leads, filler);
    EXPECT_THAT(all_replies(client), HasSubstr("job"));
    EXPECT_FALSE(is_listed(at, client));
  }
};

TEST_F(BlockedPlacesTest, AReaderIsListedWhenAllNodesHaveTheEntryOfItsDollar) {
  start_three();
  for (Member* at : {leads, asked}) {
    stall_followers(true);
    send(*leads, {{"XADD", "s", "*", "f", "early"}});
    // Behind TIME a follower forwards it, and so the leader resolves `$` in both rounds.
    std::vector<Words> commands = {{"XREAD", "BLOCK", "0", "STREAMS", "s", "$"}};
    if (at != leads) commands.insert(commands.begin(), Words{"TIME"});
    TestClient& reader = send(*at, commands);
    run_ms(20);
    EXPECT_FALSE(is_listed(*at, reader));
    stall_followers(false);
    run_ms(50);
    EXPECT_TRUE(is_listed(*at, reader));
    EXPECT_EQ(say(*third, {"XLEN", "s"}), at == leads ? ":1\r\n" : ":3\r\n");
    say(*leads, {"XADD", "s", "*", "f", "late"});
    EXPECT_THAT(all_replies(reader), EndsWith("late\r\n"));
  }
}

TEST_F(BlockedPlacesTest, AWorkerIsListedWhenThePopThatEmptiedItsQueueIsCommitted) {
  start_three();
  for (Member* at : {leads, asked}) {
    say(*leads, {"RPUSH", "q", "first"});
    stall_followers(true);
    send(*leads, {{"LPOP", "q"}});
    TestClient& worker = send(*at, {{"BLPOP", "q", "0"}});
    run_ms(20);
    EXPECT_FALSE(is_listed(*at, worker));
    stall_followers(false);
    run_ms(50);
    EXPECT_TRUE(is_listed(*at, worker));
    say(*leads, {"RPUSH", "q", "job"});
    EXPECT_THAT(all_replies(worker), EndsWith("job\r\n"));
  }
}

TEST_F(BlockedPlacesTest, AClientOfAFollowerOrWitnessIsListedWhenItWaitsAtTheLeader) {
  ASSERT_NO_FATAL_FAILURE(start_with_witness());
  say(*leads, {"XGROUP", "CREATE", "g", "workers", "$", "MKSTREAM"});
  for (Member* at : {other, witness}) {
    const std::string name = std::to_string(at->id.value());
    expect_listed_only_on_arrival(*at, {"BLPOP", "q", "0"}, {"RPUSH", "q", "job"});
    expect_listed_only_on_arrival(*at, {"ONCE", name, "BZPOPMIN", "z", "0"},
                                  {"ZADD", "z", "1", "job"});
    expect_listed_only_on_arrival(*at, {"XREAD", "BLOCK", "0", "STREAMS", "s", "$"},
                                  {"XADD", "s", "*", "f", "job"});
    expect_listed_only_on_arrival(*at, {"XREAD", "BLOCK", "0", "STREAMS", name, "+"},
                                  {"XADD", name, "*", "f", "job"});
    expect_listed_only_on_arrival(
        *at, {"XREADGROUP", "GROUP", "workers", name, "BLOCK", "0", "STREAMS", "g", ">"},
        {"XADD", "g", "*", "f", "job"});
  }
}

TEST_F(BlockedPlacesTest, UnblockAnswersWhenTheWaitHoldsForAllNodes) {
  start_three();
  for (Member* at : {leads, asked}) {
    say(*leads, {"RPUSH", "q", "first"});
    stall_followers(true);
    send(*leads, {{"LPOP", "q"}});
    TestClient& worker = send(*at, {{"BLPOP", "q", "0"}});
    TestClient& admin = send(*third, {{"CLIENT", "UNBLOCK", id_of(worker)}});
    run_ms(20);
    EXPECT_EQ(admin.take() + worker.take(), "");
    stall_followers(false);
    EXPECT_EQ(all_replies(admin), ":1\r\n");
    EXPECT_EQ(all_replies(worker), "*-1\r\n");
  }
}

TEST_F(BlockedPlacesTest, AWorkerStaysListedWhileItsNodeHasNoLinkToTheLeader) {
  start_three();
  TestClient& worker = send(*asked, {{"BLPOP", "q", "0"}});
  run_ms(20);
  separate(asked->id, leads->id);
  run_ms(20);
  EXPECT_TRUE(is_listed(*asked, worker));
}

TEST_F(BlockedPlacesTest, AWorkerIsListedBetweenNodesOfTheLastRelease) {
  const uint32_t old = storage::kOldestRunningVersion;
  builds = {{1, old}, {2, old}, {3, old}};
  start_three();
  held = {{leads->id, asked->id}};  // such a leader would send no note
  TestClient& worker = send(*asked, {{"BLPOP", "q", "0"}});
  run_ms(10);
  EXPECT_TRUE(is_listed(*asked, worker));
}

}  // namespace
}  // namespace kvorum::server
