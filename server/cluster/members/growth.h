// What a standalone node needs to become the first member of a cluster, and what the nodes of such
// a cluster need at every start. docs/internals/replication.md, Growing.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "replication/membership.h"
#include "server/engine/options/options.h"

namespace kvorum::server {

class Host;

// Lists the unset options that a node needs to find and authenticate its peers, for an error
// message: "cluster-id, peers (…)". Empty if none is missing.
[[nodiscard]] std::string missing_for_growth(const Options& options);

// Returns `standalone` with the address and the write quorum from `options`. kFailedPrecondition
// says what is missing.
[[nodiscard]] absl::StatusOr<replication::Membership> first_membership(
    const Options& options, replication::Membership standalone);

// Before the only member gets a second one: kFailedPrecondition if its files and flags would start
// it as a standalone node. Blocks on the disk.
[[nodiscard]] absl::Status check_next_start(Host& host, bool standalone);

}  // namespace kvorum::server
