// The steps that lead from a membership to a declared list of members (the option
// members-follow-peers). Pure functions; belong to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <span>

#include "absl/status/statusor.h"
#include "replication/membership.h"
#include "server/engine/options/cluster_options.h"
#include "storage/disk/types.h"

namespace kvorum::server {

// Sorted by id, as from parse_peers().
using DeclaredList = std::span<const PeerAddress>;

// Null if the list lacks the node.
[[nodiscard]] const PeerAddress* find_declared(DeclaredList list, storage::NodeId id);
// Equal for equal lists, and never 0.
[[nodiscard]] uint64_t digest_of(DeclaredList list);
[[nodiscard]] bool equals_declared(const replication::Membership& membership, DeclaredList list);
// The list gives each member that it names another address. So these may be copies of the data
// directories, and the membership's addresses those of the original, which must not be dialled.
[[nodiscard]] bool all_addresses_differ(const replication::Membership& membership,
                                        DeclaredList list);

// What the leader knows.
struct DeclaredFacts {
  storage::NodeId leader{0};
  std::set<storage::NodeId> connected;  // the leader too
  size_t min_voters = 1;                // for min-replicas-to-write
  bool may_be_copy = false;             // see Whereabouts
};

struct DeclaredStep {
  enum class Kind : uint8_t { kSetAddresses, kAdd, kRemove };
  Kind kind = Kind::kSetAddresses;
  storage::NodeId id{0};  // for kAdd and kRemove
};

// kFailedPrecondition says what the next step waits for. REQUIRES: !equals_declared().
[[nodiscard]] absl::StatusOr<DeclaredStep> next_declared_step(
    const replication::Membership& membership, DeclaredList list, const DeclaredFacts& facts);
// All in one record, so that two members can swap their addresses.
[[nodiscard]] replication::Membership with_declared_addresses(replication::Membership membership,
                                                              DeclaredList list);

}  // namespace kvorum::server
