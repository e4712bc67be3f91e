#include "server/cluster/core/keyspace_check.h"

#include <algorithm>

#include "base/text.h"

namespace kvorum::server {

using storage::Lsn;
using storage::NodeId;

namespace {

// How often the nodes compare their keyspaces.
constexpr int64_t kDigestIntervalUs = 1'000'000;

}  // namespace

void KeyspaceCheck::find_own_binding() {
  if (reads_from_ != Lsn{UINT64_MAX}) return;
  const replication::Member* self =
      cluster_.replica().committed_membership().find(cluster_.identity().node);
  const bool named = self != nullptr && self->instance == cluster_.identity().instance;
  if (named) reads_from_ = cluster_.replica().committed_membership_lsn();
}

void KeyspaceCheck::digest_reached(Lsn lsn, storage::Digest digest) {
  if (cluster_.is_witness()) return;  // it holds no data
  digests_.report(cluster_.identity().node, {lsn, digest});
  cluster_.send_to(cluster_.leader(), peer::DigestReport{lsn, digest});
}

void KeyspaceCheck::receive(NodeId from, const peer::Differs& differs) {
  if (!cluster_.started() || from != cluster_.leader()) return;
  differs_ = true;
  host_.log(LogLevel::kError,
            base::concat("ALARM: this node's keyspace differs from the majority's at lsn ",
                         differs.lsn.value(),
                         ": local reads are refused until it has been replaced by the leader's"));
  snapshots_.want_keyspace(differs.lsn);
}

void KeyspaceCheck::keyspace_replaced() {
  reads_from_ = std::max(reads_from_, log_.applied().lsn);
  differs_ = false;
}

// --- Leader.

void KeyspaceCheck::propose_digest() {
  if (cluster_.voters() < 2 || clock_.monotonic_us() - last_digest_us_ < kDigestIntervalUs) return;
  last_digest_us_ = clock_.monotonic_us();
  // Nothing new to compare.
  if (log_.last().lsn == digest_lsn_ || log_.record_open()) return;
  digest_lsn_ = log_.add(storage::RecordKind::kDigest, {}, cluster_.time_to_write_ms()).lsn;
  digests_.begin(digest_lsn_);
  digests_.report(cluster_.identity().node, {digest_lsn_, keys_.keyspace().digest()});
}

void KeyspaceCheck::receive(NodeId from, const peer::DigestReport& report) {
  if (!cluster_.started()) return;
  digests_.report(from, {report.lsn, report.digest});
  if (cluster_.leads()) act_on_verdict();
}

void KeyspaceCheck::act_on_verdict() {
  const std::vector<NodeId> voters = cluster_.replica().data_voters(cluster_.membership());
  std::vector<NodeId> absent = voters;
  std::erase_if(absent, [this](NodeId voter) { return cluster_.ready_link(voter) != nullptr; });
  const auto verdict = digests_.verdict(voters, absent);
  if (!verdict.has_value()) return;
  if (verdict->split) {
    host_.log(LogLevel::kError,
              base::concat("ALARM: the keyspaces differ at lsn ", verdict->lsn.value(),
                           " and no digest has a majority: no node is repaired automatically, so "
                           "choose which data to keep (docs/operate/troubleshooting.md)"));
    return;
  }
  for (const NodeId node : verdict->differing) {
    host_.log(LogLevel::kError,
              base::concat("ALARM: the keyspace of node ", node.value(),
                           " differs from the majority's at lsn ", verdict->lsn.value()));
    if (node == cluster_.identity().node) {
      differs_ = true;
      driver_.step_down();
      snapshots_.want_keyspace(verdict->lsn);
    } else {
      cluster_.send_to(node, peer::Differs{verdict->lsn, verdict->majority});
    }
  }
  driver_.do_ready();
}

}  // namespace kvorum::server
