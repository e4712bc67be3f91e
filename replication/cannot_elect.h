// Finds out that a cluster can never elect a leader with its present data directories
// (docs/internals/replication.md, A cluster that cannot elect). Only for telling the operator: no
// vote depends on it. Pure.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "replication/membership.h"
#include "storage/disk/types.h"

namespace kvorum::replication {

// What a node without a leader says about its own vote.
struct VoterState {
  storage::InstanceId instance{};
  bool voter = false;       // by the newest membership that it knows
  storage::Position last;   // of its log
  storage::Position claim;  // see ReplicaStart
  bool claim_unknown = false;
  bool waives_doubt = true;  // in an election by everyone
};
using VoterStates = std::map<storage::NodeId, VoterState>;

// The voters that keep the cluster from electing.
struct BlockingVoters {
  std::vector<storage::NodeId> replaced;  // another data directory answers under their ids
  std::vector<storage::NodeId> doubtful;  // no log can reach their claims
};

// `earlier`: the membership that may come back, or null. Nothing is found unless all voters have a
// state.
[[nodiscard]] std::optional<BlockingVoters> find_blocking_voters(const Membership& membership,
                                                                 const Membership* earlier,
                                                                 const VoterStates& states);

}  // namespace kvorum::replication
