// Every node of a region keeps the backlog, and passes it on to followers that lack it.
#include "storage/log/log_reader.h"
#include "tests/unit/region_storage/fake_region.h"

namespace kvorum::server {
namespace {

using storage::Lsn;
using testing::ElementsAre;

class BacklogTest : public FakeRegionTest {
 protected:
  // A snapshot, the backlog's beginning, and two later snapshots, at each node.
  void be_absent() {
    fill();
    for (Member* member : alive()) base_ = snapshot(*member);
    from_ = move_backlog();
    for (int i = 0; i < 2; ++i) {
      fill();
      for (Member* member : alive()) newest_ = snapshot(*member);
    }
  }
  void expect_backlog_at(Member& member) {
    const storage::Wal& wal = member.node->log().wal();
    storage::LogReader reader(member.host.disk, wal.plan(from_), from_);
    storage::LogReader::Slice slice;
    while (reader.next() <= wal.written().lsn) {
      const auto more = reader.read_some(1 << 20, slice);
      ASSERT_TRUE(more.ok()) << more.status();
    }
    EXPECT_GT(reader.next(), newest_);
  }
  void wait_until_caught_up(Member& member) {
    ASSERT_TRUE(wait_for(
        [&] { return settled() && member.node->log().applied() == leader()->node->log().last(); }));
  }
  // So no node has the old records in memory.
  void restart_all_and_empty(Member& emptied) {
    for (Member* member : everyone()) kill(*member);
    empty_disk(emptied);
    for (Member* member : everyone()) open(*member);
    wait_until_caught_up(emptied);
  }

  Lsn base_{0}, from_{0}, newest_{0};
};

TEST_F(BacklogTest, ItStaysWithTheSnapshotBeforeItUntilItMoves) {
  start_alone();
  be_absent();
  EXPECT_THAT(snapshots(*leads), ElementsAre(base_, newest_));
  EXPECT_GT(oldest(*leads), Lsn{1});
  restart(*leads);
  run_ms(20);
  EXPECT_THAT(snapshots(*leads), ElementsAre(base_, newest_));
  expect_backlog_at(*leads);

  move_backlog();
  EXPECT_THAT(snapshots(*leads), ElementsAre(newest_));
  EXPECT_GT(oldest(*leads), from_);
}

TEST_F(BacklogTest, WithoutASnapshotBeforeItTheWholeLogStaysUntilTheRegionLeaves) {
  start_alone();
  fill();
  move_backlog();
  fill();
  snapshot(*leads);
  EXPECT_EQ(oldest(*leads), Lsn{1});
  leave();
  EXPECT_GT(oldest(*leads), Lsn{1});
}

TEST_F(BacklogTest, AMoveThatIsNotCommittedRemovesNothing) {
  start_three(with_short_log());
  be_absent();
  isolate(*leads);
  move_backlog();
  EXPECT_GT(leads->node->region_status().backlog_from, newest_);
  ASSERT_TRUE(wait_for([&] { return leader() != nullptr && leader() != leads; }));
  heal();
  wait_until_caught_up(*leads);
  EXPECT_EQ(leads->node->region_status().backlog_from, from_);
  EXPECT_THAT(snapshots(*leads), ElementsAre(base_, newest_));
  expect_backlog_at(*leads);
}

TEST_F(BacklogTest, TheLogStaysShortForARegionThatLagsBySeveralSnapshots) {
  start_alone();
  std::vector<Lsn> places = {move_backlog()};
  for (size_t round = 0; round < 10; ++round) {
    fill();
    snapshot(*leads);
    const Lsn behind = places[round < 2 ? 0 : round - 2];
    places.push_back(log_effects({{.database = storage::kSystemDatabase,
                                   .key = storage::kRegionTableKey,
                                   .value = std::to_string(behind.value())}}));
    run_ms(10);
    EXPECT_LE(oldest(*leads), behind);
    EXPECT_LE(snapshots(*leads).size(), 3u);
  }
  EXPECT_GT(oldest(*leads), places[2]);
}

TEST_F(BacklogTest, OnASmallDiskItTakesAllRoomWithoutSnapshotsOrWaiting) {
  start_alone();
  leads->host.disk.set_capacity(1 << 20);
  run_ms(200);
  snapshot(*leads);
  from_ = move_backlog();
  Persistence& persistence = leads->node->persistence();
  TestClient& client = connect(*leads);
  const std::string value(kValueBytes, 'x');
  size_t written = 0;
  for (; persistence.room().log_room_bytes() > 4 * kValueBytes; written += value.size()) {
    ASSERT_EQ(ask(client, {"SET", "k", value}, 200), kOk) << written;
  }
  EXPECT_GT(written, 512u << 10) << "the rest is for frames and the next snapshot";
  run_ms(1200);
  EXPECT_LE(persistence.figures().snapshots_taken, 2u);
  EXPECT_FALSE(persistence.room().writes_wait());
  expect_backlog_at(*leads);

  // The other regions are back, and the backlog moves on with each second.
  for (int i = 0; i < 3; ++i) {
    move_backlog();
    run_ms(300);
  }
  EXPECT_GT(persistence.room().log_room_bytes(), 600u << 10);
}

TEST_F(BacklogTest, AnEmptyFollowerGetsAllOfItEvenFromALeaderThatHasRestarted) {
  start_three(with_short_log());
  fill();
  for (Member* member : alive()) base_ = snapshot(*member);
  from_ = move_backlog();
  for (int term = 0; term < 2; ++term) {
    fill();
    restart(*leader());
  }
  fill();
  for (Member* member : alive()) newest_ = snapshot(*member);
  restart_all_and_empty(*third);
  EXPECT_THAT(snapshots(*third), ElementsAre(base_));
  expect_backlog_at(*third);
  EXPECT_EQ(third->node->keyspace().digest(), leader()->node->keyspace().digest());
}

TEST_F(BacklogTest, ANodeThatJoinsAStandaloneOneGetsAllOfIt) {
  start_alone();
  be_absent();
  restart(*leads);
  const std::string peers = "1=127.0.0.1:7001,2=127.0.0.1:7002";
  ASSERT_EQ(say(*leads, {"CONFIG", "SET", "cluster-id", "test", "cluster-secret", "secret", "peers",
                         peers}),
            kOk);
  Member& second = *members.emplace_back(std::make_unique<Member>(2));
  const Settings settings = {
      {"id", "2"}, {"cluster-id", "test"}, {"cluster-secret", "secret"}, {"peers", peers}};
  for (const auto& [name, value] : with_short_log(settings)) set(second, name, value);
  open(second);
  ASSERT_EQ(say(*leads, {"MEMBER", "ADD", "2", "127.0.0.1:7002"}), kOk);
  wait_until_caught_up(second);
  EXPECT_THAT(snapshots(second), ElementsAre(base_));
  expect_backlog_at(second);
}

TEST_F(BacklogTest, ADamagedSnapshotBeforeItIsPassedOverAndItsReceiverDoesNotGoOnLeading) {
  start_three(with_short_log());
  be_absent();
  const std::string path = storage::snapshot_path(leads->options.values().data_dir, base_);
  for (Member* member : {leads, asked}) member->host.disk.flip_bit(path, 1000, 0);
  restart_all_and_empty(*third);
  EXPECT_THAT(snapshots(*third), ElementsAre(newest_));
  ASSERT_TRUE(wait_for([&] { return cluster_of(*third->node).replica().is_voter(); }));
  run_ms(50);

  const std::string port = std::to_string(7000 + third->id.value());
  ASSERT_EQ(say(*leader(), {"FAILOVER", "TO", "127.0.0.1", port}), kOk);
  ASSERT_TRUE(wait_for([&] { return has_logged(*third, "other regions may need the log"); }));
  ASSERT_TRUE(wait_for([&] { return settled() && leader() != third; }));
  expect_backlog_at(*leader());
}

}  // namespace
}  // namespace kvorum::server
