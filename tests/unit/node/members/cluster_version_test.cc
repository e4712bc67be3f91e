// The cluster's version: builds are replaced node by node, and an operator raises it.
#include "storage/disk/cluster_version.h"

#include "server/cluster/members/version_keeper.h"
#include "storage/log/identity.h"
#include "tests/unit/node/cluster_fixture.h"

namespace kvorum::server {
namespace {

using testing::AllOf;
using testing::Contains;
using testing::HasSubstr;
using testing::StartsWith;

class VersionTest : public ClusterFixture {
 protected:
  // Starts three nodes of a build that knows only version 16.
  void start_old() {
    builds = {{1, 16}, {2, 16}, {3, 16}};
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
    for (Member* member : everyone()) ASSERT_NO_FATAL_FAILURE(restart_as(*member, 17));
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

TEST_F(VersionTest, OneOldBuildAmongTheFoundersKeepsTheVersionDown) {
  builds = {{3, 16}};
  start(3);
  ASSERT_TRUE(wait_for([&] { return settled() && all_have(16); }));
  for (Member* member : everyone()) EXPECT_EQ(directory_version(*member), 16u);
}

TEST_F(VersionTest, NewBuildsChangeNothingUntilAnOperatorSaysSo) {
  start_old();
  ASSERT_NO_FATAL_FAILURE(upgrade_builds());
  run_ms(5000);
  EXPECT_TRUE(all_have(16));
  EXPECT_THAT(say(*leader(), {"INFO", "quorum"}),
              AllOf(HasSubstr("cluster_version:16\r\n"), HasSubstr("newest_version:17\r\n"),
                    HasSubstr("version_held_back_by:none\r\n")));
  for (Member* member : everyone()) {
    EXPECT_THAT(member->host.log_lines,
                Contains(StartsWith("the format version could be raised from 16 to 17")).Times(1));
  }
  // The earlier build can still be put back.
  for (Member* member : everyone()) ASSERT_NO_FATAL_FAILURE(restart_as(*member, 16));
  EXPECT_EQ(say(*leader(), {"GET", "k"}), "$1\r\nv\r\n");
  ASSERT_NO_FATAL_FAILURE(upgrade_builds());

  EXPECT_EQ(say(follower(), {"MEMBER", "UPGRADE"}), kOk) << "through any node";
  EXPECT_TRUE(wait_for([&] { return all_have(17); }));
  for (Member* member : everyone()) EXPECT_EQ(directory_version(*member), 17u);
  EXPECT_EQ(say(*leader(), {"MEMBER", "UPGRADE"}), kOk) << "again";
  for (Member* member : everyone()) ASSERT_NO_FATAL_FAILURE(restart_as(*member, 17));
  EXPECT_TRUE(all_have(17));
  EXPECT_EQ(say(*leader(), {"GET", "k"}), "$1\r\nv\r\n");
}

TEST_F(VersionTest, MembersThatHoldTheVersionBackAreNamed) {
  start_old();
  Member& leads = *leader();
  Member& old = follower();
  Member& away = other_than(leads, old);
  ASSERT_NO_FATAL_FAILURE(restart_as(leads, 17));
  ASSERT_NO_FATAL_FAILURE(restart_as(away, 17));
  if (leader() == &old) {
    EXPECT_EQ(say(old, {"FAILOVER"}), kOk);
    ASSERT_TRUE(wait_for([&] { return leader() != &old && settled(); }));
  }
  const std::string id = std::to_string(old.id.value());
  EXPECT_EQ(say(*leader(), {"MEMBER", "UPGRADE"}),
            "-ERR version 17 is held back by node " + id + " (its build knows version 16)\r\n");
  EXPECT_THAT(say(*leader(), {"INFO", "quorum"}),
              HasSubstr("version_held_back_by:node " + id + " (its build knows version 16)\r\n"));
  kill(old);
  ASSERT_TRUE(wait_for([&] { return leader() != nullptr; }));
  ASSERT_TRUE(wait_for([&] { return cluster_of(*leader()->node).ready_link(old.id) == nullptr; }));
  EXPECT_EQ(say(*leader(), {"MEMBER", "UPGRADE"}),
            "-ERR version 17 is held back by node " + id + " (not connected)\r\n");
  run_ms(7000);
  EXPECT_THAT(leader()->host.log_lines, testing::Not(Contains(HasSubstr("could be raised"))));
  EXPECT_TRUE(all_have(16));
  for (Member* member : alive()) EXPECT_EQ(directory_version(*member), 16u);
}

TEST_F(VersionTest, AnOldLeaderIsNamedWhicheverNodeIsAsked) {
  start_old();
  Member& old = *leader();
  Member& changed = follower();
  ASSERT_NO_FATAL_FAILURE(restart_as(changed, 17));
  ASSERT_EQ(leader(), &old);
  EXPECT_EQ(say(old, {"MEMBER", "UPGRADE"}), kOk);
  EXPECT_THAT(
      say(changed, {"MEMBER", "UPGRADE"}),
      AllOf(StartsWith("-ERR version 17 is held back by "),
            HasSubstr(base::concat("node ", old.id.value(), " (its build knows version 16)"))));
  EXPECT_TRUE(all_have(16));
}

// Before that nothing of the new version may be written anywhere.
TEST_F(VersionTest, TheVersionDoesNotRiseBeforeEveryMemberHasNotedIt) {
  start_old();
  ASSERT_NO_FATAL_FAILURE(upgrade_builds());
  Member& slow = follower();
  slow.background_stuck = true;
  EXPECT_THAT(say(*leader(), {"MEMBER", "UPGRADE"}), StartsWith("-TIMEOUT "));
  run_ms(2000);
  EXPECT_TRUE(all_have(16));
  EXPECT_EQ(cluster_of(*leader()->node).membership().version, 16u);
  EXPECT_EQ(directory_version(*leader()), 17u);
  kill(slow);
  slow.background_stuck = false;
  run_ms(1000);
  EXPECT_TRUE(all_have(16)) << "who is away counts";
  // The leader that was asked is gone, but it had noted the new version: the next one goes on.
  kill(*leader());
  open(slow);
  EXPECT_TRUE(wait_for([&] { return settled() && all_have(17); }));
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
      Contains("version 17 cannot be saved in the data directory, so the upgrade waits: full"));
  EXPECT_EQ(directory_version(full), 17u);
}

TEST_F(VersionTest, AnOlderBuildIsRefusedByItsDirectoryAndByThePeers) {
  start(3);
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  Member& old = follower();
  kill(old);
  old.host.newest = 16;
  const std::string identity = identity_of(old);
  auto refused = std::make_unique<Node>(old.options, old.host, whole_node());
  EXPECT_EQ(refused->start().message(),
            base::concat(identity_path(old), ": written by a newer version (format ",
                         storage::newest_version(), ", this program knows up to 16)"));
  EXPECT_EQ(identity_of(old), identity);
  // With an empty directory it gets as far as HELLO, and is refused there.
  refused.reset();
  empty_disk(old);
  open(old);
  run_ms(2000);
  EXPECT_FALSE(old.node->loaded());
  const std::string reason = base::concat("the cluster has version ", storage::newest_version(),
                                          ", the build of node ", old.id.value(), " knows 16");
  EXPECT_THAT(old.host.log_lines, Contains(HasSubstr(reason)));
  EXPECT_THAT(leader()->host.log_lines, Contains(HasSubstr(reason)));
}

// The cluster was born with version 16, and that is what a wiped node is told.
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
  EXPECT_EQ(directory_version(wiped), 16u);
  EXPECT_EQ(wiped.node->log().last().lsn, storage::Lsn{0});
  wiped.host.disk.set_fault(nullptr);
  EXPECT_TRUE(wait_for([&] { return settled() && all_have(17); }));
  EXPECT_EQ(directory_version(wiped), 17u);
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
  host.newest = 16;
  restart();
  EXPECT_EQ(run({"SET", "k", "v"}), kOk);
  host.newest = 17;
  restart();
  EXPECT_EQ(cluster_of(*node).version(), 16u);
  client = &connect();
  execute(*client, {"MEMBER", "UPGRADE"});
  pass_a_second();
  EXPECT_EQ(take(*client), kOk);
  EXPECT_EQ(cluster_of(*node).version(), 17u);
  restart();
  pass_a_second();
  EXPECT_EQ(cluster_of(*node).version(), 17u);
  EXPECT_EQ(run({"GET", "k"}), "$1\r\nv\r\n");
}

}  // namespace
}  // namespace kvorum::server
