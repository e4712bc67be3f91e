// A cut-off node whose log ends with an uncommitted membership cannot take a snapshot. Commands
// that need one get an error, and do not wait for ever.
#include "tests/unit/node/three_nodes.h"

namespace kvorum::server {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;

class UncommittedMembershipTest : public ThreeNodes {
 protected:
  void SetUp() override {
    start_three({{"write-timeout-ms", "2000"}});
    ASSERT_EQ(say(*leads, {"SET", "k", "v"}), kOk);
  }
  void begin_removal_and_cut_off() {
    isolate(*leads);
    send(*leads, {{"MEMBER", "REMOVE", std::to_string(third->id.value())}});
    ASSERT_TRUE(wait_for([&] { return !leads->node->log().leading(); }));
  }
  std::string late_reply(const Words& words) {
    TestClient& client = send(*leads, {words});
    run_ms(5000);
    return client.take();
  }
};

TEST_F(UncommittedMembershipTest, SaveFailsUntilTheNodeIsBack) {
  begin_removal_and_cut_off();
  EXPECT_THAT(late_reply({"SAVE"}), StartsWith("-ERR the snapshot could not be written"));
  EXPECT_TRUE(has_logged(*leads, "whether the last change of members is committed"));
  heal();
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  EXPECT_EQ(late_reply({"SAVE"}), kOk);
}

TEST_F(UncommittedMembershipTest, SaveWithoutADumpFails) {
  set(*leads, "write-dump", "no");
  begin_removal_and_cut_off();
  EXPECT_THAT(late_reply({"SAVE"}), StartsWith("-ERR the snapshot could not be written"));
}

TEST_F(UncommittedMembershipTest, ShutdownSaveIsCalledOff) {
  begin_removal_and_cut_off();
  EXPECT_THAT(late_reply({"SHUTDOWN", "SAVE"}), StartsWith("-ERR"));
  EXPECT_TRUE(has_logged(*leads, "not stopping: the final snapshot could not be written"));
}

TEST_F(UncommittedMembershipTest, ReplicasGetNoCopy) {
  begin_removal_and_cut_off();
  EXPECT_THAT(late_reply({"SYNC"}), HasSubstr("-ERR no copy can be made"));
  EXPECT_THAT(late_reply({"PSYNC", "?", "-1"}), HasSubstr("-ERR no copy can be made"));
}

TEST_F(UncommittedMembershipTest, BackupFails) {
  begin_removal_and_cut_off();
  EXPECT_THAT(late_reply({"BACKUP", "/backup"}), StartsWith("-ERR this node "));
}

TEST_F(UncommittedMembershipTest, BackupThatTheLeaderHasConfirmedFails) {
  leads->disk_stuck = third->disk_stuck = true;
  send(*leads, {{"MEMBER", "REMOVE", std::to_string(third->id.value())}});
  run_ms(10);
  TestClient& client = send(*asked, {{"BACKUP", "/backup"}});
  run_ms(100);
  isolate(*asked);
  run_ms(5000);
  EXPECT_THAT(client.take(), StartsWith("-ERR this node does not know whether the last change"));
}

}  // namespace
}  // namespace kvorum::server
