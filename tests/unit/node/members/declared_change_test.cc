// The steps from a membership to a declared list.
#include "server/cluster/members/declared_change.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "base/text.h"

namespace kvorum::server {
namespace {

class DeclaredChangeTest : public testing::Test {
 protected:
  // A letter for each member: Leader, voter, down (a voter), catching up, reader (stays a learner).
  void set_members(std::string_view letters) {
    membership.members.clear();
    facts.connected.clear();
    for (const char letter : letters) {
      const storage::NodeId id{static_cast<uint16_t>(membership.members.size() + 1)};
      membership.members.push_back({.id = id,
                                    .address = base::concat("n", id.value(), ":1"),
                                    .voter = letter != 'c' && letter != 'r',
                                    .stays_learner = letter == 'r'});
      if (letter != 'd') facts.connected.insert(id);
      if (letter == 'L') facts.leader = id;
    }
  }

  std::string step(std::string_view letters, const std::vector<std::string>& peers) {
    set_members(letters);
    const std::vector<PeerAddress> list = *parse_peers(peers);
    if (equals_declared(membership, list)) return "equal";
    facts.may_be_copy = is_copy;
    const auto next = next_declared_step(membership, list, facts);
    if (!next.ok()) return std::string(next.status().message());
    if (next->kind == DeclaredStep::Kind::kSetAddresses) return "addresses";
    return base::concat(next->kind == DeclaredStep::Kind::kAdd ? "add " : "remove ",
                        next->id.value());
  }

  [[nodiscard]] bool has_majority() const {
    const auto up = std::ranges::count_if(
        facts.connected, [this](storage::NodeId id) { return membership.is_voter(id); });
    return static_cast<size_t>(up) > membership.voter_count() / 2;
  }

  replication::Membership membership;
  DeclaredFacts facts;
  bool is_copy = false;
  const std::vector<std::string> three = {"1=n1:1", "2=n2:1", "3=n3:1"};
};

TEST_F(DeclaredChangeTest, AddsFirstAndRemovesTheLeaderLast) {
  EXPECT_EQ(step("Lvv", {"3=N3:1", "1=n1:1", "2=n2:1"}), "equal");
  EXPECT_EQ(step("Lvd", {"1=n1:1", "2=n2:1", "4=n4:1"}), "add 4");
  EXPECT_EQ(step("vvvLv", three), "remove 5");
  EXPECT_EQ(step("vvvvdL", three), "remove 5");
  EXPECT_EQ(step("Lvvdc", three), "remove 5");
}

TEST_F(DeclaredChangeTest, ALearnerCanAlwaysBeDropped) {
  facts.min_voters = 3;
  EXPECT_EQ(step("Lvdcc", three), "remove 4");
  EXPECT_EQ(step("Lcc", {"1=n1:1"}), "remove 2");
}

TEST_F(DeclaredChangeTest, AVoterWaitsForItsReplacement) {
  const std::vector<std::string> replaced = {"1=n1:1", "2=n2:1", "4=n4:1"};
  EXPECT_EQ(step("Lvvc", replaced), "node 4 is not yet a voter");
  EXPECT_EQ(step("Lvdc", replaced), "node 4 is not yet a voter");
  EXPECT_EQ(step("Lvdv", replaced), "remove 3");
  EXPECT_EQ(step("Lvvr", replaced), "remove 3");
}

TEST_F(DeclaredChangeTest, NoVoterLeavesIfTheListCouldNotWrite) {
  EXPECT_EQ(step("Lddvv", three),
            "writes need 2 of the listed nodes as reachable voters, and there are 1");
  membership.write_quorum = replication::WriteQuorum(4);
  EXPECT_EQ(step("Lvvvv", three),
            "writes need 4 of the listed nodes as reachable voters, and there are 3");
  membership.write_quorum = replication::WriteQuorum(replication::WriteQuorum::kAll);
  EXPECT_EQ(step("Lvvdd", three), "remove 4");
  facts.min_voters = 4;
  EXPECT_EQ(step("Lvvvv", three),
            "writes need 4 of the listed nodes as reachable voters, and there are 3");
}

TEST_F(DeclaredChangeTest, NoRunningVoterLeavesWhileAListedOneIsDown) {
  EXPECT_EQ(step("Lvdvv", three), "node 3 is down, so no running voter is removed");
  EXPECT_EQ(step("Lvdd", three), "remove 4");
}

TEST_F(DeclaredChangeTest, NoTwoMembersGetOneAddress) {
  EXPECT_EQ(step("Lvd", {"1=n1:1", "2=n2:1", "4=n3:1"}), "remove 3");
  EXPECT_EQ(step("Lvvd", {"1=n1:1", "2=n2:1", "3=n4:1"}), "remove 4");
  const std::vector<std::string> swapped = {"1=n1:1", "2=n3:1", "3=n2:1"};
  EXPECT_EQ(step("Lvv", swapped), "addresses");
  const std::vector<PeerAddress> list = *parse_peers(swapped);
  EXPECT_TRUE(equals_declared(with_declared_addresses(membership, list), list));
}

TEST_F(DeclaredChangeTest, ACopyDropsTheOriginalsOtherMembersBeforeItTakesItsAddresses) {
  const std::vector<std::string> copy = {"1=c1:1", "2=c2:1", "3=c3:1", "6=c6:1"};
  is_copy = true;
  EXPECT_EQ(step("Lvvd", copy), "remove 4");
  EXPECT_TRUE(all_addresses_differ(membership, *parse_peers(copy)));
  EXPECT_EQ(step("Lvd", {"1=c1:1", "2=c2:1", "4=c4:1", "5=c5:1"}), "remove 3");
  EXPECT_EQ(step("Lvv", copy), "addresses");
  EXPECT_FALSE(all_addresses_differ(membership, {}));
}

TEST_F(DeclaredChangeTest, EveryShrinkIsRefusedAtOnceOrKeepsAMajorityThroughout) {
  constexpr int kNodes = 6;
  int refused = 0, done = 0;
  for (int states = 0; states < 1 << kNodes; ++states) {
    for (int kept = 1; kept < 1 << kNodes; ++kept) {
      std::string letters;
      std::vector<PeerAddress> list;
      for (int i = 0; i < kNodes; ++i) letters += "dv"[(states >> i) & 1];
      if (states != 0) letters[letters.find('v')] = 'L';
      set_members(letters);
      if (!has_majority()) continue;
      for (const replication::Member& member : membership.members) {
        if (((kept >> (member.id.value() - 1)) & 1) != 0)
          list.push_back({member.id, member.address});
      }
      while (!equals_declared(membership, list)) {
        const auto next = next_declared_step(membership, list, facts);
        if (!next.ok()) break;
        std::erase_if(membership.members, [&](const auto& each) { return each.id == next->id; });
        ASSERT_TRUE(has_majority()) << letters << " " << kept;
      }
      const bool equal = equals_declared(membership, list);
      ASSERT_TRUE(equal || membership.members.size() == kNodes) << letters << " " << kept;
      ++(equal ? done : refused);
    }
  }
  EXPECT_GT(refused, 0);
  EXPECT_GT(done, 0);
}

}  // namespace
}  // namespace kvorum::server
