// Whether this node's keyspace may be read: not if it differs from the majority's, which the nodes
// find by comparing digests (DigestVote), not while it is dropped for a snapshot, and not before it
// has caught up after it began empty or was replaced. Belongs to the loop.
#pragma once

#include <cstdint>

#include "server/cluster/core/replica_driver.h"
#include "server/cluster/leadership/digest_vote.h"
#include "server/cluster/shipping/snapshot_transfer.h"
#include "server/cluster/view/cluster_view.h"
#include "server/cluster/wire/peer_message.h"
#include "server/engine/host/host.h"
#include "server/engine/host/turn_clock.h"
#include "server/engine/keys/key_access.h"
#include "server/engine/log/record_log.h"

namespace kvorum::server {

class KeyspaceCheck {
 public:
  KeyspaceCheck(const ClusterView& cluster, ReplicaDriver& driver, SnapshotTransfer& snapshots,
                Host& host, const TurnClock& clock, RecordLog& log, const KeyAccess& keys)
      : cluster_(cluster),
        driver_(driver),
        snapshots_(snapshots),
        host_(host),
        clock_(clock),
        log_(log),
        keys_(keys) {}

  bool differs() const { return differs_; }
  // Even the system database may be wrong, or older than what clients have seen here.
  bool unreliable() const { return differs_ || log_.applied().lsn < reads_from_; }
  bool reads_refused() const { return unreliable() || snapshots_.keyspace_dropped(); }
  const DigestVote& digests() const { return digests_; }

  // --- Any node.
  // Call it each tick. Sets reads_from_ once a committed membership names this data directory.
  void find_own_binding();
  // A digest record was applied. `digest` covers the keyspace up to that record.
  void digest_reached(storage::Lsn lsn, storage::Digest digest);
  void receive(storage::NodeId from, const peer::Differs& differs);
  // The keyspace is being replaced by the leader's. Call it before the log learns of that.
  void keyspace_replaced();

  // --- Leader.
  void began_leading() { last_digest_us_ = clock_.monotonic_us(); }
  // At each tick: makes a digest record if one is due.
  void propose_digest();
  void receive(storage::NodeId from, const peer::DigestReport& report);

 private:
  void act_on_verdict();

  const ClusterView& cluster_;
  ReplicaDriver& driver_;
  SnapshotTransfer& snapshots_;
  Host& host_;
  const TurnClock& clock_;
  RecordLog& log_;
  const KeyAccess& keys_;
  DigestVote digests_;
  int64_t last_digest_us_ = 0;
  storage::Lsn digest_lsn_{0};  // of the newest digest record that this node has made
  bool differs_ = false;
  // Local reads are refused until this record is applied, as clients may have seen the earlier
  // ones. Starts at the maximum: the data directory began empty or from a backup, so it has to
  // catch up with the first committed membership that names it.
  storage::Lsn reads_from_{UINT64_MAX};
};

}  // namespace kvorum::server
