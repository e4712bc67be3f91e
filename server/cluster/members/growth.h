// What a standalone node needs to become the first member of a cluster, and what the nodes of such
// a cluster need at every start. docs/internals/replication.md, Growing. Pure functions.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "replication/membership.h"
#include "server/engine/options/options.h"

namespace kvorum::server {

// The options that are not set, and that a node needs to find the others and to tell them from
// unauthenticated peers: "cluster-id, peers (…)". Empty: it has all.
[[nodiscard]] std::string missing_for_growth(const Options& options);

// The membership of a standalone node, `standalone`, with the address and the write quorum of its
// options. kFailedPrecondition says what is missing.
[[nodiscard]] absl::StatusOr<replication::Membership> first_membership(
    const Options& options, replication::Membership standalone);

}  // namespace kvorum::server
