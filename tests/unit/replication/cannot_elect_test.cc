// When a cluster is told that it can never elect a leader.
#include "replication/cannot_elect.h"

#include <gtest/gtest.h>

#include <string>
#include <string_view>

#include "tests/unit/replication/lone_replica.h"

namespace kvorum::replication {
namespace {

// A letter for each voter. w: whole, -: absent, e: empty, u: unknown claim, c: a claim beyond all
// logs, r: a claim that a log reaches, m: may have lost a membership, n: of a newer membership.
// Returns the same with a dot for each node that is not blamed, or nothing.
std::string blamed_voters(std::string_view voters, bool last_is_being_replaced = false) {
  Membership membership;
  VoterStates states;
  uint16_t id = 0;
  for (const char kind : voters) {
    ++id;
    membership.members.push_back({storage::NodeId{id}, "h:1", instance_of(id)});
    if (kind == '-') continue;
    VoterState& state = states[storage::NodeId{id}];
    state.instance = instance_of(kind == 'e' || kind == 'n' ? 99 : id);
    state.voter = kind != 'e';
    state.last = at(1, kind == 'w' ? 20 : 10);
    if (kind == 'c' || kind == 'r') state.claim = at(1, kind == 'c' ? 21 : 20);
    state.claim_unknown = kind == 'u' || kind == 'm';
    state.waives_doubt = kind != 'm';
  }
  const Membership earlier = membership;
  membership.members.back().voter = !last_is_being_replaced;
  const auto found =
      find_blocking_voters(membership, last_is_being_replaced ? &earlier : nullptr, states);
  if (!found.has_value()) return "";
  std::string blamed(voters.size(), '.');
  for (const storage::NodeId node : found->replaced) blamed[node.value() - 1] = 'e';
  for (const storage::NodeId node : found->doubtful) blamed[node.value() - 1] = 'd';
  return blamed;
}

TEST(CannotElectTest, NobodyIsNamedWhileAnElectionIsPossible) {
  for (const char* voters :
       {"w--", "wwe", "w-e", "uuu", "uu-", "wre", "-ue", "wwm", "um-", "wnn", "wu-ew", "u"}) {
    EXPECT_EQ(blamed_voters(voters), "") << voters;
  }
}

TEST(CannotElectTest, TooFewVotersWithTheirDataAreNamed) {
  EXPECT_EQ(blamed_voters("uue"), "dde");
  EXPECT_EQ(blamed_voters("wue"), ".de");
  EXPECT_EQ(blamed_voters("wce"), ".de");
  EXPECT_EQ(blamed_voters("wee"), ".ee");
  EXPECT_EQ(blamed_voters("we"), ".e");
  EXPECT_EQ(blamed_voters("wum"), ".dd");
  EXPECT_EQ(blamed_voters("wm"), ".d");
  EXPECT_EQ(blamed_voters("m"), "d");
  EXPECT_EQ(blamed_voters("wue", /*last_is_being_replaced=*/true), ".de");
}

}  // namespace
}  // namespace kvorum::replication
