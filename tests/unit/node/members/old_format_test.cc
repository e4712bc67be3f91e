// Nodes whose data has a format from before the last release: they serve only once it is raised.
#include "server/cluster/members/birth.h"
#include "server/cluster/members/birth_file.h"
#include "server/engine/options/cluster_options.h"
#include "storage/disk/cluster_version.h"
#include "storage/disk/hlc.h"
#include "storage/disk/old_formats.h"
#include "storage/log/identity.h"
#include "tests/unit/node/cluster_fixture.h"

namespace kvorum::server {
namespace {

using storage::kOldestRunningVersion;
using testing::AllOf;
using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::StartsWith;

class OldFormatTest : public ClusterFixture {
 protected:
  // Starts nodes on the directories of a cluster that was founded with this version.
  void start_at(uint32_t version, uint16_t nodes = 3,
                const std::vector<std::pair<std::string, std::string>>& settings = {}) {
    std::optional<peer::Birth> birth;
    prepare = [&](Member& member) {
      const Options& options = member.options.values();
      member.host.disk.set_contents("users.acl", "user admin on >word ~* +@all\n");
      if (!birth.has_value()) {
        replication::Membership founding = configured_membership(options);
        founding.version = version;
        for (replication::Member& each : founding.members) {
          each.instance = instance_of(each.id);
          each.stays_learner = each.id == learner;
          each.voter = !each.stays_learner;
        }
        birth = found_cluster(member.host, member.id, founding);
      }
      storage::Identity identity;
      identity.node = member.id;
      identity.instance = instance_of(member.id);
      identity.partition_count = storage::kPartitionCount;
      auto directory = storage::open_data_directory(member.host.disk, options.data_dir, identity);
      ASSERT_TRUE(directory.ok());
      ASSERT_TRUE(nodes == 1 || save_birth(member.host.disk, options.data_dir, *birth).ok());
      ASSERT_TRUE(storage::join_cluster(member.host.disk, *directory, birth->incarnation,
                                        birth->hash_seed, version)
                      .ok());
    };
    start(nodes, settings);
    prepare = [](Member&) {};
  }
  static storage::InstanceId instance_of(NodeId node) {
    storage::InstanceId instance{};
    instance.fill(static_cast<uint8_t>(node.value()));
    return instance;
  }
  // Node 3 passes for the last release until the others have elected a leader, and then stops.
  void start_without_node_3(uint32_t version) {
    builds = {{3, kOldestRunningVersion}};
    start_at(version);
    ASSERT_TRUE(wait_for([&] { return settled(); }));
    kill(*members[2]);
    members[2]->host.newest = storage::newest_version();
    ASSERT_TRUE(wait_for([&] { return settled(); }));
    run_ms(7000);
  }
  std::string reply_of(Member& member, const std::vector<std::string>& words) {
    return ask(connect(member), words);
  }
  bool all_run_at(uint32_t version) {
    return settled() && std::ranges::all_of(alive(), [&](Member* member) {
             return member->node->cluster_status().version == version;
           });
  }
  void expect_serving() {
    ASSERT_TRUE(wait_for([&] { return all_run_at(kOldestRunningVersion); }, 30'000));
    for (Member* member : alive()) EXPECT_EQ(reply_of(*member, {"SET", "k", "v"}), kOk);
  }
  NodeId learner{0};  // among the founders; 0: none

  void expect_spelling(std::string_view text) {
    for (Member* member : alive()) {
      EXPECT_THAT(reply_of(*member, {"EVAL", "return redis.call('echo', 19.99)", "0"}),
                  HasSubstr(text));
    }
  }
};

TEST_F(OldFormatTest, AClusterRaisesItselfOnlyToTheLastReleasesVersion) {
  start_at(7);
  ASSERT_NO_FATAL_FAILURE(expect_serving());
  expect_spelling("19.989999999999998");
  for (const char* version : {"8", "10", "15"}) {
    EXPECT_THAT(leader()->host.log_lines,
                Contains(StartsWith(base::concat("new with format version ", version, ": "))));
  }
  run_ms(5000);
  EXPECT_TRUE(all_run_at(kOldestRunningVersion));
  EXPECT_EQ(reply_of(follower(), {"MEMBER", "UPGRADE"}), kOk);
  EXPECT_TRUE(wait_for([&] { return all_run_at(storage::newest_version()); }));
  expect_spelling("19.989999999999998");
}

TEST_F(OldFormatTest, AnAbsentMemberIsNamedAndNoClientIsServed) {
  ASSERT_NO_FATAL_FAILURE(start_without_node_3(12));
  const std::vector<std::string> commands[] = {{"GET", "k"},
                                               {"SET", "k", "v"},
                                               {"PING"},
                                               {"PUBLISH", "c", "m"},
                                               {"CONFIG", "SET", "maxmemory", "1gb"},
                                               {"ACL", "SETUSER", "app"},
                                               {"SAVE"}};
  const auto names_it = HasSubstr("The raise waits for node 3 (not connected)");
  for (Member* member : alive()) {
    for (const auto& words : commands)
      EXPECT_THAT(reply_of(*member, words), AllOf(StartsWith("-LOADING "), names_it)) << words[0];
    EXPECT_THAT(member->host.log_lines, Contains(names_it));
    EXPECT_THAT(reply_of(*member, {"INFO"}),
                AllOf(HasSubstr("cluster_version:12\r"), HasSubstr("loading:1\r")));
    EXPECT_EQ(reply_of(*member, {"MEMBER", "UPGRADE"}),
              "-ERR version 16 is held back by node 3 (not connected)\r\n");
  }
  TestClient& subscriber = connect(*members[0]);
  subscriber.send({"SUBSCRIBE", "c"});
  run_ms(100);
  EXPECT_EQ(subscriber.take(), "");
  open(*members[2]);
  expect_serving();
  EXPECT_TRUE(wait_for([&] { return subscriber.output().ends_with(":1\r\n"); }));
}

TEST_F(OldFormatTest, ADeadMemberIsRemovedThroughAFollower) {
  ASSERT_NO_FATAL_FAILURE(start_without_node_3(1));
  EXPECT_EQ(reply_of(follower(), {"MEMBER", "REMOVE", "3"}), kOk);
  expect_serving();
}

TEST_F(OldFormatTest, AWipedMemberIsAdmittedBeforeTheRaise) {
  ASSERT_NO_FATAL_FAILURE(start_without_node_3(4));
  empty_disk(*members[2]);
  open(*members[2]);
  expect_serving();
}

TEST_F(OldFormatTest, TheRaiseWaitsForAFullDisk) {
  ASSERT_NO_FATAL_FAILURE(start_without_node_3(14));
  Member& full = follower();
  full.host.disk.set_fault([](storage::DiskOperation operation, const std::string&) {
    return operation == storage::DiskOperation::kRename ? absl::ResourceExhaustedError("full")
                                                        : absl::OkStatus();
  });
  open(*members[2]);
  run_ms(5000);
  EXPECT_THAT(reply_of(*leader(), {"GET", "k"}), HasSubstr("no member's disk is full"));
  full.host.disk.set_fault(nullptr);
  expect_serving();
}

// Another member may have changed the users meanwhile, under the last release.
TEST_F(OldFormatTest, WithoutALeaderNoUserIsTrusted) {
  builds = {{3, kOldestRunningVersion}};
  start_at(12, 3, {{"aclfile", "users.acl"}});
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  TestClient& client = connect(*members[0]);
  ASSERT_EQ(ask(client, {"AUTH", "admin", "word"}), kOk);
  EXPECT_THAT(ask(client, {"ACL", "USERS"}), HasSubstr("admin"));
  kill(*members[1]);
  kill(*members[2]);
  run_ms(7000);
  EXPECT_THAT(ask(client, {"ACL", "USERS"}), StartsWith("-CLUSTERDOWN "));
}

TEST_F(OldFormatTest, ALeaderHandsOverToAVoterOfTheLastReleaseWhateverItsPriority) {
  ASSERT_NO_FATAL_FAILURE(start_without_node_3(13));
  Member& earlier = *members[2];
  earlier.host.newest = kOldestRunningVersion;
  set(earlier, "replica-priority", "0");
  open(earlier);
  EXPECT_TRUE(wait_for([&] { return leader() == &earlier; }));
  EXPECT_TRUE(std::ranges::any_of(alive(), [](Member* member) {
    return testing::Value(member->host.log_lines, Contains(HasSubstr("whose release serves")));
  }));
}

TEST_F(OldFormatTest, BesideALearnerOfTheLastReleaseMemberUpgradeRaisesToWhatThatKnows) {
  builds = {{3, kOldestRunningVersion}};
  learner = NodeId{3};
  start_at(12);
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  run_ms(5000);
  ASSERT_TRUE(all_run_at(12));
  ASSERT_NE(leader()->id, learner);
  EXPECT_EQ(reply_of(*leader(), {"MEMBER", "UPGRADE"}), kOk);
  ASSERT_NO_FATAL_FAILURE(expect_serving());
  EXPECT_THAT(reply_of(*leader(), {"MEMBER", "UPGRADE"}),
              StartsWith("-ERR version 17 is held back by node 3"));
}

TEST_F(OldFormatTest, AStandaloneNodeNamesItsFullDisk) {
  start_at(14, 1);
  Member& alone = *members[0];
  // The first start gives the directory a log, and cannot note the raise.
  alone.host.disk.set_fault([&](storage::DiskOperation operation, const std::string&) {
    const bool full = operation == storage::DiskOperation::kRename && alone.node->loaded();
    return full ? absl::ResourceExhaustedError("full") : absl::OkStatus();
  });
  ASSERT_TRUE(wait_for([&] { return all_run_at(14); }));
  kill(alone);
  alone.host.disk.set_fault([](storage::DiskOperation operation, const std::string&) {
    return operation == storage::DiskOperation::kWrite ? absl::ResourceExhaustedError("full")
                                                       : absl::OkStatus();
  });
  open(alone);
  run_ms(3000);
  EXPECT_THAT(reply_of(alone, {"GET", "k"}), HasSubstr("needs room on this node's disk"));
  alone.host.disk.set_fault(nullptr);
  expect_serving();
}

TEST_F(OldFormatTest, BesideTheLastReleaseANodeNeitherLeadsNorBeginsTheRaise) {
  builds = {{2, kOldestRunningVersion}, {3, kOldestRunningVersion}};
  start_at(12);
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  run_ms(7000);
  Member& upgraded = *members[0];
  EXPECT_NE(leader(), &upgraded);
  EXPECT_TRUE(all_run_at(12));
  EXPECT_EQ(cluster_of(*upgraded.node).identity().version, 12u);
  EXPECT_THAT(reply_of(upgraded, {"GET", "k"}), HasSubstr("Send MEMBER UPGRADE, or install"));
  EXPECT_EQ(reply_of(upgraded, {"MEMBER", "UPGRADE"}), kOk);
  expect_serving();
}

class OldFormatTimeOfDayTest : public OldFormatTest {
 protected:
  static constexpr uint64_t kHourMs = 3'600'000;

  uint64_t wall_ms() { return static_cast<uint64_t>(members[0]->host.wall_now_us / 1000); }
  // Restarts the leader. The stamps are then ahead, as after the clocks were set back.
  void elect_with_stamps_at(uint64_t stamp_ms) {
    Member& old = *leader();
    kill(old);
    open(old);
    for (Member* member : alive())
      member->node->log().builder().observe(storage::Hlc{stamp_ms << storage::kHlcLogicBits});
    ASSERT_TRUE(wait_for([&] { return settled(); }));
    run_ms(1000);
  }
  storage::Lsn last_lsn() { return leader()->node->log().last().lsn; }
  // The field for the time of day in each record of this kind; 0: the record has none.
  std::vector<uint64_t> times_after(storage::Lsn after, storage::RecordKind kind) {
    std::vector<uint64_t> times;
    leader()->node->log().recent().for_each(
        after, last_lsn(), [&](const storage::RecordView& record) {
          EXPECT_GT(storage::HybridLogicalClock::wall_ms(record.header.stamp.hlc), wall_ms());
          if (record.header.kind == kind) times.push_back(record.header.time_ms);
          return true;
        });
    return times;
  }
};

TEST_F(OldFormatTimeOfDayTest, RecordsHaveItOnlyAfterTheRaise) {
  using storage::RecordKind;
  ASSERT_NO_FATAL_FAILURE(start_without_node_3(storage::kTimeOfDayVersion - 1));
  const uint64_t began_ms = wall_ms(), ahead_ms = began_ms + kHourMs;
  storage::Lsn before = last_lsn();
  ASSERT_NO_FATAL_FAILURE(elect_with_stamps_at(ahead_ms));
  EXPECT_THAT(times_after(before, RecordKind::kNoop), ElementsAre(0u));

  before = last_lsn();
  ASSERT_EQ(reply_of(*leader(), {"MEMBER", "REMOVE", "3"}), kOk);
  ASSERT_NO_FATAL_FAILURE(expect_serving());
  const std::vector<uint64_t> times = times_after(before, RecordKind::kMembership);
  ASSERT_GE(times.size(), 2u);
  EXPECT_EQ(times[0], 0u) << "the removal";
  EXPECT_EQ(times[1], 0u) << "the raise";

  const auto is_time_of_day = [&] { return AllOf(testing::Gt(began_ms), testing::Le(wall_ms())); };
  before = last_lsn();
  ASSERT_EQ(reply_of(*leader(), {"MEMBER", "UPGRADE"}), kOk);
  run_ms(1000);
  EXPECT_THAT(times_after(before, RecordKind::kMembership), ElementsAre(is_time_of_day()));
  before = last_lsn();
  ASSERT_NO_FATAL_FAILURE(elect_with_stamps_at(ahead_ms));
  EXPECT_THAT(times_after(before, RecordKind::kNoop), ElementsAre(is_time_of_day()));
}

class OldFormatPowerLossTest : public OldFormatTest, public testing::WithParamInterface<int> {};

// Without syncs of its own, the log must not lose the spelling while the directory keeps its raise.
TEST_P(OldFormatPowerLossTest, AStandaloneNodeKeepsItsSpellingOfNumbers) {
  start_at(14, 1, {{"fsync", "never"}});
  Member& alone = *members[0];
  int calls = 0;
  alone.host.disk.set_fault([&](storage::DiskOperation, const std::string&) {
    if (calls++ == GetParam()) alone.disk_stuck = alone.background_stuck = true;
    return absl::OkStatus();
  });
  run_ms(1000);
  kill(alone);
  alone.host.disk.set_fault(nullptr);
  alone.host.disk.crash();
  alone.disk_stuck = alone.background_stuck = false;
  open(alone);
  ASSERT_NO_FATAL_FAILURE(expect_serving());
  expect_spelling("19.989999999999998");
}

INSTANTIATE_TEST_SUITE_P(Calls, OldFormatPowerLossTest, testing::Range(0, 90, 3));

}  // namespace
}  // namespace kvorum::server
