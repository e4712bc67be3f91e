// When and to whom a leader hands its leadership over: for FAILOVER, before a stop, because its
// disk is full or slow, because it lacks log for a region or the archive, because it lacks the
// option archive, or for replica-priority. Belongs to the loop.
#pragma once

#include <string_view>

#include "absl/status/status.h"
#include "server/cluster/core/replica_driver.h"
#include "server/cluster/core/standings.h"
#include "server/cluster/leadership/disk_watch.h"
#include "server/cluster/leadership/hand_over.h"
#include "server/cluster/shipping/snapshot_transfer.h"
#include "server/cluster/view/cluster_view.h"
#include "server/engine/host/host.h"
#include "server/engine/host/turn_clock.h"
#include "server/engine/log/record_log.h"

namespace kvorum::server {

class Succession {
 public:
  Succession(const ClusterView& cluster, ReplicaDriver& driver, Standings& standings,
             const SnapshotTransfer& snapshots, Host& host, const TurnClock& clock,
             const RecordLog& log)
      : cluster_(cluster),
        driver_(driver),
        standings_(standings),
        snapshots_(snapshots),
        host_(host),
        clock_(clock),
        log_(log) {}

  // Tries once to transfer leadership. `to` 0: see Replica::successor. False: no such node.
  bool transfer(storage::NodeId to);
  // FAILOVER: see HandOver. A voter with replica-priority 0 has to be named. REQUIRES: this node
  // leads, !handing_over().
  [[nodiscard]] absl::Status hand_over(HandOver::Request request);
  bool handing_over() const { return hand_over_.in_progress(); }
  // REQUIRES: handing_over().
  void abort();
  std::string_view state() const;  // as INFO shows it

  // Advances a hand-over that is in progress.
  void tick();
  // Hands leadership over if this disk is full, as the leader can execute no writes then, or slow,
  // as records that wait for it take memory. Another node's disk may be fine. REQUIRES: this node
  // leads.
  void hand_over_if_disk_is_bad();
  // To one of these, if there are any: see VersionKeeper::serving_voters().
  void hand_over_to_serving(const std::vector<storage::NodeId>& voters);
  // Hands leadership over if this log begins after `backlog_from`, so that other regions could not
  // catch up. It is unknown which voter has that record, so each is tried in turn, at growing
  // intervals. REQUIRES: this node leads.
  void hand_over_if_log_lacks(storage::Lsn backlog_from);
  // See ClusterStorage.
  bool hand_over_for_archive(storage::Lsn record);
  // Hands leadership to a voter that has kept up for a while, if that one has the option archive
  // and this node has not, or else for a better replica-priority. No priority ends the archive.
  // REQUIRES: this node leads.
  void hand_over_if_another_is_preferred();

 private:
  // Tries them in turn. Nullopt: none can take over now.
  std::optional<storage::NodeId> hand_over_to_one_of(const std::vector<storage::NodeId>& voters);
  // For a hand-over that can wait: snapshot receivers, and targets of recently failed transfers.
  HandOver::Excluded excluded_targets() const;
  // Whether another voter has the option archive, and may be chosen to lead.
  bool would_archive(storage::NodeId voter) const;
  // Adds the voters that would end the archive, unless no other one can take over.
  HandOver::Excluded prefer_archiving(HandOver::Excluded excluded) const;
  void hand_over_to_archiving(storage::NodeId voter);

  const ClusterView& cluster_;
  ReplicaDriver& driver_;
  Standings& standings_;
  const SnapshotTransfer& snapshots_;
  Host& host_;
  const TurnClock& clock_;
  const RecordLog& log_;
  HandOver hand_over_;
  DiskWatch disk_watch_;
  size_t tries_for_backlog_ = 0;
  int64_t next_try_for_backlog_us_ = 0;  // monotonic
  size_t tries_for_archive_ = 0;
  int64_t next_try_for_archive_us_ = 0;  // monotonic
  struct Preferred {
    storage::Term term{0};
    storage::NodeId node{0};  // the preferred voter at the last check
    storage::Lsn commit{0};   // the commit lsn at the last check
    int64_t next_look_us = 0;
  } preferred_;
};

}  // namespace kvorum::server
