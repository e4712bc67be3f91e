// What else a region's log does differently: it always syncs, keeps records in memory, merges no
// orphans, and hides its bases.
#include <random>

#include "storage/keyspace/tombstones.h"
#include "storage/log/wal.h"
#include "tests/unit/region_storage/fake_region.h"

namespace kvorum::server {
namespace {

using storage::EffectKind;
using storage::kFirstBaseTable;
using testing::HasSubstr;

class RegionLogTest : public FakeRegionTest {
 protected:
  static bool is_synced(Member& member) {
    return member.node->log().wal().synced() == member.node->log().last();
  }
  static std::string policy(Member& member) {
    return member.node->persistence().figures().fsync_policy;
  }
  // True if the node is doubtful when it starts, before a leader has reached it.
  bool doubts_after_power_cut(Member& member) {
    kill(member);
    std::mt19937_64 random(1);
    member.host.disk.power_cut(random);
    ++member.host.boots;
    isolate(member);
    open(member);
    EXPECT_TRUE(wait_for([&] { return member.node->loaded(); }));
    return cluster_of(*member.node).replica().doubtful();
  }
};

TEST_F(RegionLogTest, EveryNodeSyncsWhateverTheOptionSays) {
  start_three({{"fsync", "never"}});
  say(*leads, {"SET", "k", "1"});
  EXPECT_FALSE(is_synced(*leads));
  move_backlog();
  for (Member* member : alive()) {
    EXPECT_TRUE(is_synced(*member));
    EXPECT_EQ(say(*member, {"CONFIG", "SET", "fsync", "everysec"}), kOk);
    EXPECT_EQ(policy(*member), "always");
  }
  say(*leads, {"SET", "k", "2"});
  for (Member* member : alive()) EXPECT_TRUE(is_synced(*member));
  leave();
  for (Member* member : alive()) EXPECT_EQ(policy(*member), "everysec");
}

TEST_F(RegionLogTest, APowerCutBringsNoDoubtUnlessTheRegionHasEnded) {
  start_three({{"fsync", "never"}});
  move_backlog();
  say(*leads, {"SET", "k", "v"});
  EXPECT_FALSE(doubts_after_power_cut(*third));
  EXPECT_EQ(policy(*third), "always");
  heal();
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  leave();
  say(*leads, {"SET", "k", "not synced"});
  ASSERT_FALSE(is_synced(*third));
  EXPECT_TRUE(doubts_after_power_cut(*third));
}

TEST_F(RegionLogTest, AStandaloneNodeKeepsRecordsInMemoryWhileItIsARegion) {
  start_alone();
  const auto keeps = [this] {
    say(*leads, {"SET", "k", "v"});
    const RecordLog& log = leads->node->log();
    return log.hlc_of(log.last().lsn).has_value();
  };
  EXPECT_FALSE(keeps());
  move_backlog();
  EXPECT_TRUE(keeps());
  restart(*leads);
  EXPECT_TRUE(keeps());
  leave();
  EXPECT_FALSE(keeps());
}

TEST_F(RegionLogTest, OrphansAreOnlySaved) {
  start_three({{"write-quorum", "1"}, {"divergence", "merge"}});
  ASSERT_NE(third->node->keyspace().tombstones(), nullptr);
  move_backlog();
  for (Member* member : alive()) EXPECT_EQ(member->node->keyspace().tombstones(), nullptr);
  isolate(*leads);
  EXPECT_EQ(say(*leads, {"SET", "orphan", "v"}), kOk);
  ASSERT_TRUE(wait_for([&] { return leader() != nullptr && leader() != leads; }));
  heal();
  ASSERT_TRUE(wait_for([&] { return settled() && has_logged(*leads, "they are kept in"); }));
  run_ms(200);
  EXPECT_EQ(say(*leads, {"EXISTS", "orphan"}), ":0\r\n");
  leave();
  run_ms(200);
  EXPECT_NE(third->node->keyspace().tombstones(), nullptr);
  EXPECT_EQ(say(*leads, {"EXISTS", "orphan"}), ":0\r\n") << "it is older than the region's end";
}

TEST_F(RegionLogTest, ClientsHearOfABaseOnlyWhenItIsCopiedToTheirKey) {
  start_three({{"notify-keyspace-events", "KEAn"}});
  say(*leads, {"SET", "k", "v"});
  std::vector<TestClient*> listeners;
  for (Member* member : {leads, asked}) {
    TestClient& tracks = send(*member, {{"HELLO", "3"}, {"CLIENT", "TRACKING", "ON", "BCAST"}});
    TestClient& subscribes = send(*member, {{"PSUBSCRIBE", "*"}});
    for (TestClient* client : {&tracks, &subscribes}) {
      all_replies(*client);
      listeners.push_back(client);
    }
  }
  TestClient& watches = connect(*leads);
  ask(watches, {"WATCH", "k"});
  log_effects({{.kind = EffectKind::kRegionNote, .value = "\x02"},
               {.database = kFirstBaseTable + 1, .key = "k", .value = "old"},
               {.kind = EffectKind::kDelete, .database = kFirstBaseTable + 1, .key = "k"},
               {.kind = EffectKind::kFlush, .database = kFirstBaseTable + 1},
               {.kind = EffectKind::kCopy,
                .other_database = kFirstBaseTable,
                .key = "k",
                .other_key = "k"}});
  run_ms(50);
  for (TestClient* client : listeners) EXPECT_EQ(client->take(), "");
  ask(watches, {"MULTI"});
  EXPECT_EQ(ask(watches, {"EXEC"}), "*0\r\n");

  ask(watches, {"WATCH", "k"});
  log_effects(
      {{.kind = EffectKind::kCopy, .database = kFirstBaseTable, .key = "k", .other_key = "k"}});
  run_ms(50);
  EXPECT_THAT(listeners[0]->take(), HasSubstr("invalidate"));
  EXPECT_THAT(listeners[2]->take(), HasSubstr("invalidate"));
  ask(watches, {"MULTI"});
  EXPECT_EQ(ask(watches, {"EXEC"}), "*-1\r\n");
}

}  // namespace
}  // namespace kvorum::server
