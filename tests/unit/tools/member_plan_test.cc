// The steps by which kvorum-ctl changes the members.
#include "tools/ctl/member_plan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>

namespace kvorum::ctl {
namespace {

using Member = ClusterState::Member;
using testing::HasSubstr;

PeerList first_nodes(int count) {
  PeerList list;
  for (int id = 1; id <= count; ++id) list[id] = "node" + std::to_string(id) + ":6379";
  return list;
}

// A letter for each member: Leader, voter, down (a voter), catching up, never seen, witness, and x
// for a witness that is down.
ClusterState cluster_of(std::string_view letters) {
  ClusterState cluster;
  for (const char letter : letters) {
    const bool learns = letter == 'c' || letter == 'n';
    cluster.members.push_back({std::ssize(cluster.members) + 1,
                               letter == 'L' ? "leader"
                               : learns      ? "learner"
                                             : "voter",
                               letter == 'd' || letter == 'x' ? "lost"
                               : letter == 'n'                ? "never-seen"
                                                              : "online"});
    cluster.members.back().witness = letter == 'w' || letter == 'x';
  }
  return cluster;
}

bool has_majority(const ClusterState& cluster) {
  const auto learners = std::ranges::count(cluster.members, "learner", &Member::role);
  return std::ranges::count_if(cluster.members, &Member::is_online_voter) >
         (std::ssize(cluster.members) - learners) / 2;
}

std::string next_step(std::string_view letters, int wanted, int64_t min_voters = 1) {
  ClusterState cluster = cluster_of(letters);
  cluster.min_voters = min_voters;
  const absl::StatusOr<Command> command = next_member_command(cluster, first_nodes(wanted));
  if (!command.ok()) return std::string(command.status().message());
  return command->empty() ? "" : (*command)[1] + " " + (*command)[2];
}

TEST(MemberPlanTest, AddsWhatIsMissingAndRemovesTheLeaderLast) {
  EXPECT_EQ(next_step("Lvv", 3), "");
  EXPECT_EQ(next_step("Lvd", 5), "ADD 4");
  EXPECT_EQ(next_step("vvvLv", 3), "REMOVE 5");
  EXPECT_EQ(next_step("Lvvvn", 3), "REMOVE 5");
}

TEST(MemberPlanTest, ARefusalNamesItsCause) {
  EXPECT_EQ(
      next_step("Lddvv", 3),
      "no node is removed: of the 3 nodes that would remain, 2 must be reachable and have the "
      "data; node 2 is not answering; node 3 is not answering");
  EXPECT_THAT(next_step("Lvvvv", 3, 4), HasSubstr("need 4 voters, and 3 would remain"));
  EXPECT_THAT(next_step("Lvdvv", 3, 3), HasSubstr("3 must be reachable"));
  EXPECT_THAT(next_step("Lvv", 1), HasSubstr("cannot shrink to one node"));
}

TEST(MemberPlanTest, AVoterStaysUntilItsReplacementVotes) {
  for (const char* letters : {"Lvcv", "Lvnv", "Lvdv", "Lvnw", "Lvnd", "Lnnvv"}) {
    const absl::Status status = next_member_command(cluster_of(letters), first_nodes(3)).status();
    EXPECT_TRUE(absl::IsUnavailable(status)) << letters << ": " << status;
  }
  EXPECT_EQ(next_step("Lvcv", 3),
            "no node is removed until all listed nodes are reachable voters; node 3 is not yet a "
            "voter");
  EXPECT_EQ(next_step("Lvvv", 3), "REMOVE 4");
  EXPECT_EQ(next_step("Lvvdd", 4), "REMOVE 5");
}

TEST(MemberPlanTest, ALearnerThatIsNotPromotedReplacesNoVoter) {
  ClusterState cluster = cluster_of("Lvcv");
  cluster.members[2].stays_learner = true;
  const absl::Status status = next_member_command(cluster, first_nodes(3)).status();
  EXPECT_TRUE(absl::IsFailedPrecondition(status)) << status;
}

TEST(MemberPlanTest, ALearnerHoldsRemovalsBackButNoAddition) {
  PeerList wanted = first_nodes(5);
  wanted.erase(2);
  wanted.erase(3);
  const auto commands = plan_member_commands(cluster_of("Lvvn"), wanted);
  ASSERT_TRUE(commands.ok()) << commands.status();
  EXPECT_EQ(commands->front(), (Command{"MEMBER", "ADD", "5", "node5:6379"}));
  EXPECT_TRUE(absl::IsUnavailable(plan_member_commands(cluster_of("Lvvnn"), wanted).status()));
}

TEST(MemberPlanTest, SlotsWaitForAReceiverThatLacksAVoterWhichTheSenderHas) {
  for (const char* letters : {"L", "Lvv", "Lvw", "Lvvn"}) {
    EXPECT_TRUE(check_receiver(cluster_of("Lvv"), cluster_of(letters)).ok()) << letters;
  }
  for (const char* letters : {"Lnn", "Lvc", "Lvd", "Lvx"}) {
    EXPECT_FALSE(check_receiver(cluster_of("Lvv"), cluster_of(letters)).ok()) << letters;
  }
  EXPECT_TRUE(check_receiver(cluster_of("Lvd"), cluster_of("Lvd")).ok());
  ClusterState with_reader = cluster_of("Lc");
  with_reader.members[1].stays_learner = true;
  EXPECT_TRUE(check_receiver(cluster_of("Lvv"), with_reader).ok());
}

TEST(MemberPlanTest, LearnersAreDroppedWhateverTheVotersLack) {
  EXPECT_EQ(next_step("Lvdnn", 3, 3), "REMOVE 4");
  ClusterState grown = cluster_of("Lnn");
  grown.follows_peers = true;
  EXPECT_EQ(*next_member_command(grown, first_nodes(1)), (Command{"MEMBER", "REMOVE", "2"}));
}

TEST(MemberPlanTest, RestartsWaitOnlyForNodesThatWouldCostTheMajority) {
  for (const char* letters : {"L", "Lv", "Lvv", "Lvd", "Lcc", "dvLvv", "dvLvd", "Lvvdd"}) {
    EXPECT_TRUE(check_restarts(cluster_of(letters)).ok()) << letters;
  }
  EXPECT_EQ(check_restarts(cluster_of("dLv")).message(),
            "a restart of node 3 would leave no majority; node 1 is not answering");
  EXPECT_FALSE(check_restarts(cluster_of("dLdvv")).ok());
}

TEST(MemberPlanTest, RestartsWaitForAWitnessThatIsDownWhateverItsId) {
  EXPECT_TRUE(check_restarts(cluster_of("Lvw")).ok());
  EXPECT_TRUE(check_restarts(cluster_of("Lvvvx")).ok());
  EXPECT_EQ(check_restarts(cluster_of("Lvx")).message(),
            "a restart of node 2 would leave no majority; node 3 (witness) is not answering");
}

TEST(MemberPlanTest, NoRemovalMakesWitnessesAMajority) {
  EXPECT_THAT(next_step("wwLvv", 3), HasSubstr("witnesses would be a majority (2 of 3)"));
  EXPECT_EQ(next_step("Lvwvvww", 3), "REMOVE 6");
  EXPECT_EQ(next_step("Lwww", 3), "REMOVE 4");
  EXPECT_EQ(next_step("Lwv", 2), "REMOVE 3");
}

// Returns whether it was refused.
bool shrink_and_check_steps(ClusterState cluster, int wanted) {
  for (bool first = true;; first = false) {
    const absl::StatusOr<Command> command = next_member_command(cluster, first_nodes(wanted));
    EXPECT_TRUE(command.ok() || first);
    if (!command.ok() || command->empty()) return !command.ok();
    std::erase_if(cluster.members,
                  [&](const Member& each) { return std::to_string(each.id) == (*command)[2]; });
    EXPECT_TRUE(has_majority(cluster));
  }
}

TEST(MemberPlanTest, EveryShrinkIsRefusedAtOnceOrKeepsAMajorityThroughout) {
  constexpr int kNodes = 6, kKinds = 4;
  int refused = 0, done = 0;
  for (int states = 0; states < 1 << (2 * kNodes); ++states) {
    std::string letters;
    for (int rest = states; std::ssize(letters) < kNodes; rest /= kKinds)
      letters += "vdcn"[rest % kKinds];
    if (!has_majority(cluster_of(letters))) continue;
    letters[letters.rfind('v')] = 'L';
    SCOPED_TRACE(letters);
    for (int wanted = 2; wanted < kNodes; ++wanted) {
      ++(shrink_and_check_steps(cluster_of(letters), wanted) ? refused : done);
    }
  }
  EXPECT_GT(refused, 0);
  EXPECT_GT(done, 0);
}

TEST(MemberPlanTest, AListWithAMistakeIsRefused) {
  EXPECT_EQ(peer_list_text(*parse_peer_list("2=[::1]:7 1=a:1\n")), "1=a:1,2=[::1]:7");
  for (const char* text : {"", "a:1", "0=a:1", "1=a", "1=a:1,1=b:1", "1=a:1,2=a:1"}) {
    EXPECT_FALSE(parse_peer_list(text).ok()) << text;
  }
}

}  // namespace
}  // namespace kvorum::ctl
