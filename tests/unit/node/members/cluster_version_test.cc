// The cluster's version: builds are replaced node by node, and an operator raises it.
#include "storage/disk/cluster_version.h"

#include "server/cluster/members/version_keeper.h"
#include "storage/log/frame.h"
#include "storage/log/identity.h"
#include "storage/log/segment.h"
#include "storage/rdb/dump_payload.h"
#include "tests/unit/node/cluster_fixture.h"

namespace kvorum::server {
namespace {

using testing::AllOf;
using testing::Contains;
using testing::HasSubstr;
using testing::StartsWith;

class VersionTest : public ClusterFixture {
 protected:
  // Starts three nodes of a build that knows only version 1.
  void start_old() {
    builds = {{1, 1}, {2, 1}, {3, 1}};
    start(3);
    ASSERT_TRUE(wait_for([&] { return settled(); }));
    EXPECT_EQ(say(*leader(), {"SET", "k", "v"}), kOk);
  }
  void restart_as(Member& member, uint32_t build) {
    kill(member);
    member.host.newest = build;
    open(member);
    ASSERT_TRUE(wait_for([&] { return settled(); }));
  }
  void upgrade_builds() {
    for (Member* member : everyone()) ASSERT_NO_FATAL_FAILURE(restart_as(*member, 2));
  }
  std::string say(Member& member, const std::vector<std::string>& words) {
    return ask(connect(member), words);
  }
  uint32_t version_of(Member& member) { return cluster_of(*member.node).version(); }
  bool all_have(uint32_t version) {
    const std::vector<Member*> all = alive();
    return std::all_of(all.begin(), all.end(),
                       [&](Member* member) { return version_of(*member) == version; });
  }
  uint32_t directory_version(Member& member) {
    const auto identity =
        storage::read_identity(member.host.disk, member.options.values().data_dir);
    return identity.ok() ? identity->version : 0;
  }
  std::string identity_of(Member& member) {
    return member.host.disk.contents(identity_path(member));
  }
  std::string identity_path(Member& member) {
    return base::concat(member.options.values().data_dir, "/identity");
  }
  Member& other_than(const Member& one, const Member& other) {
    for (Member* member : everyone()) {
      if (member != &one && member != &other) return *member;
    }
    return *members.front();
  }
};

TEST_F(VersionTest, ANewClusterBeginsWithTheNewestThatAllItsFoundersKnow) {
  start(3);
  ASSERT_TRUE(wait_for([&] { return settled() && all_have(storage::newest_version()); }));
  for (Member* member : everyone()) {
    EXPECT_EQ(directory_version(*member), storage::newest_version());
  }
}

TEST_F(VersionTest, ACommandThatNeedsANewerOneSaysWhoHoldsItBack) {
  builds = {{3, 3}};
  start(3);
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  kill(*members[2]);
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  ASSERT_NO_FATAL_FAILURE(restart_as(*members[2], 3));
  const std::string needs = "-ERR 'sadd' needs version 4 of the cluster, which has 3: ";
  EXPECT_EQ(say(follower(), {"SADD", "s", "m"}),
            needs + "MEMBER UPGRADE is held back by node 3 (its build knows version 3)\r\n");
  ASSERT_NO_FATAL_FAILURE(restart_as(*members[2], storage::newest_version()));
  EXPECT_EQ(say(follower(), {"SADD", "s", "m"}), needs + "send MEMBER UPGRADE\r\n");
  EXPECT_EQ(say(follower(), {"MEMBER", "UPGRADE"}), kOk);
  EXPECT_EQ(say(follower(), {"SADD", "s", "m"}), ":1\r\n");
}

TEST_F(VersionTest, SearchIndexesNeedVersion16) {
  builds = {{3, 15}};
  start(3);
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  const std::vector<std::string> create = {"FT.CREATE", "i", "SCHEMA", "t", "TAG"};
  EXPECT_THAT(say(follower(), create), HasSubstr("needs version 16 of the cluster"));
  ASSERT_NO_FATAL_FAILURE(restart_as(*members[2], storage::newest_version()));
  ASSERT_EQ(say(follower(), {"MEMBER", "UPGRADE"}), kOk);
  EXPECT_EQ(say(follower(), create), kOk);
}

TEST_F(VersionTest, DocumentsAndFiltersNeedVersion15) {
  builds = {{3, 14}};
  start(3);
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  const std::vector<std::string> writes[] = {
      {"JSON.SET", "d", "$", "1"},
      {"BF.RESERVE", "f", "0.1", "1"},
      {"RESTORE", "r", "0", dump_value(storage::ValueType::kDocument, "[]")}};
  for (const auto& words : writes)
    EXPECT_THAT(say(follower(), words), HasSubstr("needs version 15 of the cluster"));
  EXPECT_EQ(say(follower(), {"DBSIZE"}), ":0\r\n");
  ASSERT_NO_FATAL_FAILURE(restart_as(*members[2], storage::newest_version()));
  ASSERT_EQ(say(follower(), {"MEMBER", "UPGRADE"}), kOk);
  for (const auto& words : writes) EXPECT_EQ(say(follower(), words), kOk);
}

TEST_F(VersionTest, SeparateEditsAndLargeFiltersNeedVersion16) {
  builds = {{3, 15}};
  start(3);
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  const std::string text = R"({"a":1,"s":")" + std::string(20'000, 'x') + R"(","b":1})";
  ASSERT_EQ(say(follower(), {"JSON.SET", "d", "$", text}), kOk);
  const auto logs_little = [&] {
    const uint64_t before = follower().node->statistics().replication_input_bytes;
    EXPECT_EQ(say(follower(), {"JSON.SET", "d", "$['a','b']", "22"}), kOk);
    run_ms(50);
    return follower().node->statistics().replication_input_bytes - before < 1000;
  };
  EXPECT_FALSE(logs_little());
  EXPECT_THAT(say(follower(), {"BF.RESERVE", "f", "0.001", "300000000"}),
              HasSubstr("512 MiB needs version 16 of the cluster, which has 15"));
  ASSERT_NO_FATAL_FAILURE(restart_as(*members[2], storage::newest_version()));
  ASSERT_EQ(say(follower(), {"MEMBER", "UPGRADE"}), kOk);
  run_ms(200);
  EXPECT_TRUE(logs_little());
}

TEST_F(VersionTest, SegmentsBeginEarlyOnlyFromVersion16) {
  builds = {{3, 15}};
  start(3, {{"fsync", "everysec"}, {"segment-size", "64kb"}});
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  const auto writes_begin_one_early = [&] {
    for (int i = 0; i < 20; ++i) {
      EXPECT_EQ(say(*leader(), {"SET", "k", std::string(10'000, 'v')}), kOk);
      run_ms(200);
    }
    constexpr size_t kFlag = storage::kFrameHeaderBytes + 122;  // see wal-format.md
    Member& member = *members[0];
    const std::string directory = member.options.values().data_dir;
    return std::ranges::any_of(member.host.disk.list(directory).value(), [&](const auto& name) {
      return storage::parse_segment_file_name(name).has_value() &&
             member.host.disk.contents(base::concat(directory, "/", name)).at(kFlag) == 1;
    });
  };
  EXPECT_FALSE(writes_begin_one_early());
  ASSERT_NO_FATAL_FAILURE(restart_as(*members[2], storage::newest_version()));
  EXPECT_FALSE(writes_begin_one_early());
  ASSERT_EQ(say(follower(), {"MEMBER", "UPGRADE"}), kOk);
  EXPECT_TRUE(writes_begin_one_early());
}

TEST_F(VersionTest, AnUpgradedClusterKeepsItsSpellingOfNumbers) {
  builds = {{3, 14}};
  start(3);
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  const auto expect_everywhere = [&](const char* text) {
    run_ms(100);
    for (Member* member : everyone()) {
      EXPECT_THAT(say(*member, {"EVAL_RO", "return redis.call('echo', 19.99)", "0"}),
                  HasSubstr(text));
    }
  };
  expect_everywhere("19.989999999999998");
  ASSERT_NO_FATAL_FAILURE(restart_as(*members[2], storage::newest_version()));
  ASSERT_EQ(say(follower(), {"MEMBER", "UPGRADE"}), kOk);
  ASSERT_NO_FATAL_FAILURE(restart_as(*leader(), storage::newest_version()));
  expect_everywhere("19.989999999999998");
  ASSERT_EQ(say(follower(), {"CONFIG", "SET", "script-numbers", "shortest"}), kOk);
  expect_everywhere("19.99\r");
}

TEST_F(VersionTest, NoFieldGetsAnExpiryBeforeVersion5) {
  builds = {{3, 4}};
  start(3);
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  EXPECT_EQ(say(follower(), {"HSET", "h", "f", "v"}), ":1\r\n");
  const auto refused = HasSubstr("needs version 5");
  for (const char* command : {"HEXPIRE", "HPEXPIRE", "HEXPIREAT", "HPEXPIREAT"}) {
    EXPECT_THAT(say(follower(), {command, "h", "9", "FIELDS", "1", "f"}), refused);
  }
  EXPECT_THAT(say(follower(), {"HGETEX", "h", "EX", "9", "FIELDS", "1", "f"}), refused);
  EXPECT_THAT(say(follower(), {"HSETEX", "h", "EX", "9", "FIELDS", "1", "f", "v"}), refused);
  EXPECT_EQ(say(follower(), {"HTTL", "h", "FIELDS", "1", "f"}), "*1\r\n:-1\r\n");
}

TEST_F(VersionTest, RestoreTakesOnlyWhatTheVersionCanHold) {
  using namespace std::string_literals;
  builds = {{3, 4}};
  start(3);
  ASSERT_TRUE(wait_for([&] { return settled() && all_have(4); }));
  const auto restore = [&](std::string payload) {
    storage::append_dump_footer(payload);
    return say(*leader(), {"RESTORE", "k", "0", payload, "REPLACE"});
  };
  const std::string stream = "\x0f\0\0\0\0\0"s;
  const std::string expiring = "\x18\0\0\0\0\0\x10\0\0\x01\x01\x01g\x01v"s;
  EXPECT_EQ(restore("\x04\x01\x01g\x01v"), kOk);
  EXPECT_THAT(restore(stream), HasSubstr("needs version 5"));
  EXPECT_THAT(restore(expiring), HasSubstr("needs version 5"));
  ASSERT_NO_FATAL_FAILURE(restart_as(*members.back(), storage::newest_version()));
  ASSERT_EQ(say(*leader(), {"MEMBER", "UPGRADE"}), kOk);
  EXPECT_EQ(restore(stream), kOk);
  EXPECT_EQ(restore(expiring), kOk);
}

TEST_F(VersionTest, OneOldBuildAmongTheFoundersKeepsTheVersionDown) {
  builds = {{3, 1}};
  start(3);
  ASSERT_TRUE(wait_for([&] { return settled() && all_have(1); }));
  for (Member* member : everyone()) EXPECT_EQ(directory_version(*member), 1u);
}

TEST_F(VersionTest, NewBuildsChangeNothingUntilAnOperatorSaysSo) {
  start_old();
  ASSERT_NO_FATAL_FAILURE(upgrade_builds());
  run_ms(5000);
  EXPECT_TRUE(all_have(1));
  EXPECT_THAT(say(*leader(), {"INFO", "quorum"}),
              AllOf(HasSubstr("cluster_version:1\r\n"), HasSubstr("newest_version:2\r\n"),
                    HasSubstr("version_held_back_by:none\r\n")));
  // The earlier build can still be put back.
  for (Member* member : everyone()) ASSERT_NO_FATAL_FAILURE(restart_as(*member, 1));
  EXPECT_EQ(say(*leader(), {"GET", "k"}), "$1\r\nv\r\n");
  ASSERT_NO_FATAL_FAILURE(upgrade_builds());

  EXPECT_EQ(say(follower(), {"MEMBER", "UPGRADE"}), kOk) << "through any node";
  EXPECT_TRUE(wait_for([&] { return all_have(2); }));
  for (Member* member : everyone()) EXPECT_EQ(directory_version(*member), 2u);
  EXPECT_EQ(say(*leader(), {"MEMBER", "UPGRADE"}), kOk) << "again";
  for (Member* member : everyone()) ASSERT_NO_FATAL_FAILURE(restart_as(*member, 2));
  EXPECT_TRUE(all_have(2));
  EXPECT_EQ(say(*leader(), {"GET", "k"}), "$1\r\nv\r\n");
}

TEST_F(VersionTest, MembersThatHoldTheVersionBackAreNamed) {
  start_old();
  Member& leads = *leader();
  Member& old = follower();
  Member& away = other_than(leads, old);
  ASSERT_NO_FATAL_FAILURE(restart_as(leads, 2));
  ASSERT_NO_FATAL_FAILURE(restart_as(away, 2));
  if (leader() == &old) {
    EXPECT_EQ(say(old, {"FAILOVER"}), kOk);
    ASSERT_TRUE(wait_for([&] { return leader() != &old && settled(); }));
  }
  const std::string id = std::to_string(old.id.value());
  EXPECT_EQ(say(*leader(), {"MEMBER", "UPGRADE"}),
            "-ERR version 2 is held back by node " + id + " (its build knows version 1)\r\n");
  EXPECT_THAT(say(*leader(), {"INFO", "quorum"}),
              HasSubstr("version_held_back_by:node " + id + " (its build knows version 1)\r\n"));
  kill(old);
  ASSERT_TRUE(wait_for([&] { return leader() != nullptr; }));
  ASSERT_TRUE(wait_for([&] { return cluster_of(*leader()->node).ready_link(old.id) == nullptr; }));
  EXPECT_EQ(say(*leader(), {"MEMBER", "UPGRADE"}),
            "-ERR version 2 is held back by node " + id + " (not connected)\r\n");
  EXPECT_TRUE(all_have(1));
  for (Member* member : alive()) EXPECT_EQ(directory_version(*member), 1u);
}

// An old leader does not know the newer version, or not even the command.
TEST_F(VersionTest, AnOldLeaderIsNamedWhicheverNodeIsAsked) {
  start_old();
  Member& old = *leader();
  Member& changed = follower();
  ASSERT_NO_FATAL_FAILURE(restart_as(changed, 2));
  ASSERT_EQ(leader(), &old);
  EXPECT_EQ(say(old, {"MEMBER", "UPGRADE"}), kOk);
  EXPECT_THAT(
      say(changed, {"MEMBER", "UPGRADE"}),
      AllOf(StartsWith("-ERR version 2 is held back by "),
            HasSubstr(base::concat("node ", old.id.value(), " (its build knows version 1)"))));
  EXPECT_TRUE(all_have(1));
}

// Before that nothing of the new version may be written anywhere.
TEST_F(VersionTest, TheVersionDoesNotRiseBeforeEveryMemberHasNotedIt) {
  start_old();
  ASSERT_NO_FATAL_FAILURE(upgrade_builds());
  Member& slow = follower();
  slow.background_stuck = true;
  EXPECT_THAT(say(*leader(), {"MEMBER", "UPGRADE"}), StartsWith("-TIMEOUT "));
  run_ms(2000);
  EXPECT_TRUE(all_have(1));
  EXPECT_EQ(cluster_of(*leader()->node).membership().version, 1u);
  EXPECT_EQ(directory_version(*leader()), 2u);
  kill(slow);
  slow.background_stuck = false;
  run_ms(1000);
  EXPECT_TRUE(all_have(1)) << "who is away counts";
  // The leader that was asked is gone, but it had noted the new version: the next one goes on.
  kill(*leader());
  open(slow);
  EXPECT_TRUE(wait_for([&] { return settled() && all_have(2); }));
}

TEST_F(VersionTest, AFailedWriteOfTheVersionIsTriedAgain) {
  start_old();
  ASSERT_NO_FATAL_FAILURE(upgrade_builds());
  Member& full = follower();
  bool has_failed = false;
  full.host.disk.set_fault([&](storage::DiskOperation operation, const std::string&) {
    if (operation != storage::DiskOperation::kRename || has_failed) return absl::OkStatus();
    has_failed = true;
    return absl::ResourceExhaustedError("full");
  });
  EXPECT_EQ(say(*leader(), {"MEMBER", "UPGRADE"}), kOk);
  EXPECT_THAT(
      full.host.log_lines,
      Contains("version 2 cannot be saved in the data directory, so the upgrade waits: full"));
  EXPECT_EQ(directory_version(full), 2u);
}

TEST_F(VersionTest, AnOlderBuildIsRefusedByItsDirectoryAndByThePeers) {
  start(3);
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  Member& old = follower();
  kill(old);
  old.host.newest = 1;
  const std::string identity = identity_of(old);
  auto refused = std::make_unique<Node>(old.options, old.host, whole_node());
  EXPECT_EQ(refused->start().message(),
            base::concat(identity_path(old), ": written by a newer version (format ",
                         storage::newest_version(), ", this program knows up to 1)"));
  EXPECT_EQ(identity_of(old), identity);
  // With an empty directory it gets as far as HELLO, and is refused there.
  refused.reset();
  empty_disk(old);
  open(old);
  run_ms(2000);
  EXPECT_FALSE(old.node->loaded());
  const std::string reason = base::concat("the cluster has version ", storage::newest_version(),
                                          ", the build of node ", old.id.value(), " knows 1");
  EXPECT_THAT(old.host.log_lines, Contains(HasSubstr(reason)));
  EXPECT_THAT(leader()->host.log_lines, Contains(HasSubstr(reason)));
}

// The cluster was born with version 1, and that is what a wiped node is told.
TEST_F(VersionTest, AWipedMemberGetsNothingBeforeItsDirectoryRefusesOlderBuilds) {
  start_old();
  ASSERT_NO_FATAL_FAILURE(upgrade_builds());
  EXPECT_EQ(say(*leader(), {"MEMBER", "UPGRADE"}), kOk);
  Member& wiped = follower();
  kill(wiped);
  empty_disk(wiped);
  wiped.host.disk.set_fault([&](storage::DiskOperation operation, const std::string&) {
    const bool full = operation == storage::DiskOperation::kRename && wiped.node->loaded();
    return full ? absl::ResourceExhaustedError("full") : absl::OkStatus();
  });
  open(wiped);
  run_ms(3000);
  EXPECT_TRUE(wiped.node->loaded());
  EXPECT_EQ(directory_version(wiped), 1u);
  EXPECT_EQ(wiped.node->log().last().lsn, storage::Lsn{0});
  wiped.host.disk.set_fault(nullptr);
  EXPECT_TRUE(wait_for([&] { return settled() && all_have(2); }));
  EXPECT_EQ(directory_version(wiped), 2u);
  EXPECT_EQ(say(wiped, {"GET", "k"}), "$1\r\nv\r\n");
}

class LoneVersionTest : public NodeFixture {
 protected:
  void pass_a_second() {
    for (int i = 0; i < 10; ++i) {
      settle();
      advance_ms(100);
      node->tick();
    }
  }
};

TEST_F(LoneVersionTest, ANodeAloneKeepsItsVersionUntilItIsRaised) {
  EXPECT_EQ(cluster_of(*node).version(), storage::newest_version());
  ASSERT_TRUE(options.set(*OptionTable::find("data-dir"), "of-an-old-build").ok());
  host.newest = 1;
  restart();
  EXPECT_EQ(run({"SET", "k", "v"}), kOk);
  host.newest = 2;
  restart();
  EXPECT_EQ(cluster_of(*node).version(), 1u);
  client = &connect();
  execute(*client, {"MEMBER", "UPGRADE"});
  pass_a_second();
  EXPECT_EQ(take(*client), kOk);
  EXPECT_EQ(cluster_of(*node).version(), 2u);
  restart();
  pass_a_second();
  EXPECT_EQ(cluster_of(*node).version(), 2u);
  EXPECT_EQ(run({"GET", "k"}), "$1\r\nv\r\n");
}

}  // namespace
}  // namespace kvorum::server
