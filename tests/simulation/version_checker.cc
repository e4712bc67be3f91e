#include "tests/simulation/version_checker.h"

#include "server/cluster/core/cluster_of.h"
#include "server/engine/node.h"
#include "storage/log/identity.h"

namespace kvorum::simulation {

void VersionChecker::turn_ended(SimulatedNode& machine) {
  if (!machine.loaded()) return;
  const server::Cluster& cluster = cluster_of(*machine.node());
  Seen& seen = seen_[machine.id() - 1];
  if (seen.generation != machine.generation()) seen = {machine.generation(), 0, storage::Lsn{0}};
  if (cluster.version() < seen.version) {
    world_.fail("the cluster's version falls from ", seen.version, " to ", cluster.version(),
                " at node ", machine.id());
  }
  seen.version = cluster.version();
  const storage::Lsn lsn = cluster.replica().membership_lsn();
  if (seen.membership == lsn) return;
  seen.membership = lsn;
  const replication::Membership& membership = cluster.membership();
  if (membership.version > machine.node()->host().newest_version()) {
    world_.fail("node ", machine.id(), " has version ", membership.version,
                " in its log, and its build does not know it");
  }
  const auto identity = storage::read_identity(machine.disk(), "data");
  if (identity.ok() && identity->version < membership.version) {
    world_.fail("node ", machine.id(), " has version ", membership.version,
                " in its log, and older builds open its directory");
  }
  if (membership.version > highest_) check_members(membership);
}

void VersionChecker::check_members(const replication::Membership& membership) {
  highest_ = membership.version;
  if (world_.parameters.begins_old()) world_.faults.count(Fault::kVersionRaised);
  for (const replication::Member& member : membership.members) {
    const auto identity = storage::read_identity(nodes_[member.id.value() - 1]->disk(), "data");
    // A directory that was wiped, or that was not told of the cluster's birth yet, has noted
    // nothing.
    if (!identity.ok() || identity->instance != member.instance || !is_member(*identity)) continue;
    if (identity->version >= membership.version) continue;
    world_.fail("the cluster's version rises to ", membership.version, ", and node ",
                member.id.value(), " has noted ", identity->version);
  }
}

}  // namespace kvorum::simulation
