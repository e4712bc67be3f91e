// The new membership that each subcommand of MEMBER asks for. A change is one record: it adds,
// promotes or removes one member, and another one has to be committed first (Raft dissertation,
// section 4.1). Pure functions; belong to the loop.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "replication/membership.h"
#include "replication/replica.h"
#include "server/engine/options/options.h"
#include "storage/disk/types.h"

namespace kvorum::server {

// kUnavailable: not now, and perhaps later: another change is under way, or this leader has not
// committed a record of its term. REQUIRES, for all functions here: replica.leading().
[[nodiscard]] absl::Status may_change_membership(const replication::Replica& replica);

// These return an error of may_change_membership(), or kFailedPrecondition with what speaks against
// the change. If nothing has to change, they return the membership in force.

// Adds a learner: for good with `stays_learner`, else until it has caught up. Its instance is not
// known yet. `changed`: the membership in force; at a standalone node, first_membership() of it.
[[nodiscard]] absl::StatusOr<replication::Membership> add_member(
    const replication::Replica& replica, replication::Membership changed, storage::NodeId id,
    const std::string& address, bool stays_learner);
// Makes it a voter: now if it has caught up, else as soon as it has.
[[nodiscard]] absl::StatusOr<replication::Membership> promote_member(
    const replication::Replica& replica, storage::NodeId id);
// It is reached at another address from now on.
[[nodiscard]] absl::StatusOr<replication::Membership> move_member(
    const replication::Replica& replica, storage::NodeId id, const std::string& address);
// Refused for the last voter, and if the remaining voters could not go on.
[[nodiscard]] absl::StatusOr<replication::Membership> remove_member(
    const replication::Replica& replica, storage::NodeId id);

// Takes the membership's options from `wanted`. Refused if the cluster could not work with them.
[[nodiscard]] absl::StatusOr<replication::Membership> with_options(
    const replication::Replica& replica, const Options& wanted, bool is_shard);

// Close enough to the log's end that as a voter it will not hold up commits.
[[nodiscard]] bool caught_up(const replication::Replica& replica, storage::NodeId id);

}  // namespace kvorum::server
