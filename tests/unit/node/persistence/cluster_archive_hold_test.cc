// The log that members keep for the archive, so that no change of leader leaves a gap in it.
#include "server/engine/persistence/persistence.h"
#include "storage/log/wal.h"
#include "tests/unit/node/persistence/cluster_archive_fixture.h"

namespace kvorum::server {
namespace {

TEST_F(ClusterArchive, ANewLeaderLeavesNoGapThoughItHasTakenSnapshots) {
  begin({{"segment-size", "64kb"}, {"write-dump", "no"}});
  write();
  wait_until_current();
  bucket.draw_fault = [] { return Fault::kRefused; };
  trim_logs();
  kill(*leads);
  bucket.draw_fault = [] { return Fault::kNone; };
  write();
  wait_until_current();
  expect_whole();
}

TEST_F(ClusterArchive, ALongOutageWithARestartAndAFailoverLeavesNoGap) {
  begin({{"segment-size", "64kb"}, {"snapshot-wal-size", "100kb"}, {"write-dump", "no"}});
  write();
  wait_until_current();
  const uint64_t archived = figures().lsn;
  bucket.draw_fault = [] { return Fault::kRefused; };
  for (int i = 0; i < 50; ++i) say(*leads, {"SET", "1", std::string(30'000, 'w')});
  kill(*asked);
  open(*asked);
  idle_seconds(1300);
  trim_logs();
  for (Member* member : alive())
    EXPECT_LE(member->node->log().wal().oldest_lsn().value(), archived);
  kill(*leads);
  bucket.draw_fault = [] { return Fault::kNone; };
  write();
  wait_until_current();
  expect_whole();
  run_ms(1000);
  trim_logs();
  for (Member* member : alive())
    EXPECT_GT(member->node->log().wal().oldest_lsn().value(), archived);
}

class ClusterArchiveWithForgottenOption : public ClusterArchive {
 protected:
  void restart_without_archive(Member& member) {
    kill(member);
    set(member, "archive", "");
    open(member);
    ASSERT_TRUE(wait_for([&] { return settled(); }));
    run_ms(200);
  }
  bool comes_to_lead(const Member* member) {
    return wait_for([&] { return leader() == member; }, 20'000);
  }
};

TEST_F(ClusterArchiveWithForgottenOption, TheOthersKeepTheLogAndHandLeadershipBack) {
  begin({{"segment-size", "64kb"}, {"write-dump", "no"}});
  write();
  wait_until_current();
  const uint64_t archived = figures().lsn;
  for (Member* member : {asked, third}) restart_without_archive(*member);
  kill(*leads);
  trim_logs();
  idle_seconds(1300);
  trim_logs();
  open(*leads);
  ASSERT_TRUE(comes_to_lead(leads));
  wait_until_current();
  expect_whole();

  // The last node drops the option, which turns the archive off.
  restart_without_archive(*leads);
  const uint64_t last = leader()->node->log().last().lsn.value();
  ASSERT_GT(last, archived);
  trim_logs();
  trim_logs();
  for (Member* member : alive()) EXPECT_GT(member->node->log().wal().oldest_lsn().value(), last);
}

TEST_F(ClusterArchiveWithForgottenOption, NeitherAPriorityNorFailoverEndsTheArchive) {
  begin();
  write();
  wait_until_current();
  restart_without_archive(*asked);
  set(*asked, "replica-priority", "1");
  idle_seconds(10);
  ASSERT_EQ(leader(), leads);
  ASSERT_EQ(say(*leads, {"FAILOVER"}), "+OK\r\n");
  ASSERT_TRUE(comes_to_lead(third));
  EXPECT_FALSE(has_logged(*asked, "lacks the option archive"));

  run_ms(200);
  const std::string port = std::to_string(7000 + asked->id.value());
  ASSERT_EQ(say(*third, {"FAILOVER", "TO", "127.0.0.1", port}), "+OK\r\n");
  ASSERT_TRUE(wait_for([&] { return has_logged(*asked, "lacks the option archive"); }, 20'000));
  ASSERT_TRUE(wait_for([&] { return leader() == leads || leader() == third; }));
  write();
  wait_until_current();
  expect_whole();
}

TEST_F(ClusterArchive, AnEmptyClusterDoesNotAnnounceEachCommit) {
  begin();
  run_ms(1000);
  const storage::Lsn before = leads->node->log().commit().lsn;
  std::set<storage::Lsn> announced;
  for (int i = 0; i < 120; ++i, run_ms(100)) {
    all_replies(send(*leads, {{"MULTI"}, {"SET", "k", "v"}, {"DEL", "k"}, {"EXEC"}}));
    announced.insert(cluster_of(*asked->node).standings().leaders_archive_hold().value());
  }
  ASSERT_EQ(figures().state, "empty");
  EXPECT_LE(announced.size(), 3u);
  EXPECT_GT(*announced.rbegin(), before);
}

TEST_F(ClusterArchive, LogBeforeTheSnapshotThatBeginsAChainIsNotHeld) {
  begin({{"segment-size", "64kb"}, {"write-dump", "no"}});
  refuse_snapshots();
  write();
  const storage::Lsn early = leads->node->log().last().lsn;
  trim_logs();
  idle_seconds(130);
  trim_logs();
  for (Member* member : alive()) EXPECT_GT(member->node->log().wal().oldest_lsn(), early);
  bucket.on_put = nullptr;
  wait_until_current(70'000);
  expect_whole();
}

// The leader passes for release 0.7.0 without the option archive.
class ClusterArchiveWithoutAnnouncedHold : public ClusterArchive {
 protected:
  // Before each tick, `asked` hears the leader's standing without its fields for the archive.
  void idle_without_hold(int64_t seconds) {
    Standings& standings = cluster_of(*asked->node).standings();
    for (int64_t ms = 0; ms < 1000 * seconds; ms += 50) {
      peer::Standing standing = standings.others().at(leads->id);
      standing.archive_hold = standing.archives_from = storage::Lsn{0};
      standings.receive(leads->id, standing);
      run_ms(50, /*step_ms=*/50);
    }
  }
  // Returns the commit of `asked` afterwards.
  uint64_t write_and_idle(int64_t seconds) {
    TestClient& client = send(*leads, {{"SET", "k", "v"}});
    idle_without_hold(seconds);
    EXPECT_EQ(client.take(), "+OK\r\n");
    return asked->node->log().commit().lsn.value();
  }
  uint64_t first_held_record() {
    storage::Lsn lowest = storage::Lsn::max();
    asked->node->log().pins().for_each([&](storage::Lsn pin) { lowest = std::min(lowest, pin); });
    return lowest.value() + 1;
  }
};

TEST_F(ClusterArchiveWithoutAnnouncedHold, AFollowerHoldsTheLogForTenToTwentyMinutes) {
  begin();
  write();
  wait_until_current();
  bucket.draw_fault = [] { return Fault::kRefused; };
  write();
  idle_seconds(10);
  const uint64_t announced = first_held_record();
  const uint64_t at_start = asked->node->log().commit().lsn.value();
  ASSERT_LT(announced, at_start);
  idle_without_hold(1);

  const uint64_t after_ten_minutes = write_and_idle(590);
  EXPECT_EQ(first_held_record(), announced);
  idle_without_hold(20);
  EXPECT_EQ(first_held_record(), at_start);

  write_and_idle(580);
  EXPECT_EQ(first_held_record(), at_start);
  idle_without_hold(20);
  EXPECT_EQ(first_held_record(), after_ten_minutes);
}

}  // namespace
}  // namespace kvorum::server
