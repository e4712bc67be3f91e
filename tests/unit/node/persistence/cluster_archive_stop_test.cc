// What a stopping node still uploads, and how long it waits for the store.
#include "tests/unit/node/persistence/cluster_archive_fixture.h"

namespace kvorum::server {
namespace {

class ClusterArchiveStop : public ClusterArchive {
 protected:
  void stop_during_a_hanging_upload(const Words& command) {
    begin();
    write();
    wait_until_current();
    leads->upload_stuck = true;
    write();
    send(*leads, {command});
  }
  void hand_over_with_two_uploads_left() {
    begin({{"archive-interval", "1"}});
    write();
    wait_until_current();
    for (Member* member : alive()) member->upload_stuck = true;
    write();
    run_ms(1500);
    write();  // is not in the upload that has begun
    send(*leads, {{"SHUTDOWN"}});
    ASSERT_TRUE(wait_for([&] { return leader() != nullptr && leader() != leads; }));
  }
  bool stops_within(int64_t ms) {
    return static_cast<bool>(wait_for([&] { return leads->host.exit_code == 0; }, ms));
  }
};

TEST_F(ClusterArchiveStop, WaitsTwentySeconds) {
  stop_during_a_hanging_upload({"SHUTDOWN"});
  EXPECT_FALSE(stops_within(19'000));
  EXPECT_TRUE(stops_within(2000));
}

TEST_F(ClusterArchiveStop, WaitsTwoSecondsWithNow) {
  stop_during_a_hanging_upload({"SHUTDOWN", "NOW"});
  EXPECT_FALSE(stops_within(1500));
  EXPECT_TRUE(stops_within(1500));
}

TEST_F(ClusterArchiveStop, UploadsTheRestThoughTheProcessStallsAfterItsHandOver) {
  ASSERT_NO_FATAL_FAILURE(hand_over_with_two_uploads_left());
  run_ms(100);
  leads->host.monotonic_now_us += 700'000;
  leads->host.wall_now_us += 700'000;
  run_ms(5000);
  leads->upload_stuck = false;
  ASSERT_TRUE(stops_within(5000));
  expect_whole();
}

TEST_F(ClusterArchiveStop, TheSuccessorContinuesAfterRecordsThatArrivedDuringItsListing) {
  ASSERT_NO_FATAL_FAILURE(hand_over_with_two_uploads_left());
  run_ms(500);
  write();  // after the successor has asked for its listing
  run_ms(500);
  leads->upload_stuck = false;
  ASSERT_TRUE(stops_within(5000));
  ASSERT_EQ(restored_keys(), written);
  write();
  leader()->upload_stuck = false;
  wait_until_current();
  expect_whole();
}

TEST_F(ClusterArchiveStop, UploadsTheRestIfTheFollowersWentFirst) {
  begin({{"archive-interval", "60"}});
  for (int i = 0; i < 2; ++i) {  // the second write begins an interval
    write();
    wait_until_current();
  }
  write();
  kill(*asked);
  kill(*third);
  idle_seconds(10);
  ASSERT_EQ(leader(), nullptr);
  EXPECT_EQ(archive_figures(*leads->node)->state, "standby");
  ASSERT_LT(restored_keys(), written);
  send(*leads, {{"SHUTDOWN"}});
  ASSERT_TRUE(stops_within(5000));
  expect_whole();
}

TEST_F(ClusterArchiveStop, ANewLeaderFinishesItsListingAndUploads) {
  begin();
  write();
  wait_until_current();
  for (Member* member : alive()) member->upload_stuck = true;
  ASSERT_EQ(say(*leads, {"FAILOVER"}), "+OK\r\n");
  run_ms(500);
  write();
  leads = leader();
  send(*leads, {{"SHUTDOWN"}});
  run_ms(500);
  leads->upload_stuck = false;
  ASSERT_TRUE(stops_within(5000));
  expect_whole();
}

}  // namespace
}  // namespace kvorum::server
