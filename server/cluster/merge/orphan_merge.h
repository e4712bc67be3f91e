// The leader's half of merging what a deposed leader had to drop: judges each record by its
// last-writer-wins stamp, whole, and executes those that win as records of its own.
// docs/internals/replication.md, Merging; the other half is orphan_offer.h. Belongs to the loop.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string_view>
#include <utility>

#include "server/cluster/view/cluster_view.h"
#include "server/cluster/wire/peer_message.h"
#include "server/engine/host/turn_clock.h"
#include "server/engine/keys/key_access.h"
#include "server/engine/log/record_log.h"
#include "server/engine/session/session.h"
#include "storage/disk/types.h"
#include "storage/log/record.h"

namespace kvorum::server {

class OrphanMerge {
 public:
  // What became of some records. It is final once `gate` is committed.
  struct Judged {
    storage::Position last;  // of them
    uint64_t merged = 0, lost = 0, kept = 0;
    storage::Lsn gate{0};
  };
  // Nothing is merged while one of these is true.
  struct Obstacles {
    std::function<bool()> writes_held;
    std::function<bool()> out_of_memory;  // clients' writes are refused then, too
  };

  OrphanMerge(const ClusterView& cluster, const TurnClock& clock, RecordLog& log, KeyAccess& keys,
              Obstacles obstacles)
      : cluster_(cluster),
        clock_(clock),
        log_(log),
        keys_(keys),
        obstacles_(std::move(obstacles)) {}

  // `records`: whole and verified, in log order, at least one. nullopt: not now.
  [[nodiscard]] std::optional<Judged> merge(std::string_view records);

  void receive(const Session& from, const peer::Orphans& orphans);
  // The commit has moved: sends the answers that are final now.
  void serve();
  void stop_leading();
  // How many files the peer has left counts only as long as this connection.
  void peer_session_closed(const Session& session);
  // Deletes the tombstones that every voter has passed. `own_files`: this node itself still has
  // files to offer.
  void tick(bool own_files);

  uint64_t merged_records() const { return merged_records_; }

 private:
  // What a peer has said.
  struct Stated {
    uint64_t session = 0;  // on which
    uint64_t files_left = 0;
  };
  struct Waiting {
    storage::NodeId peer{0};
    storage::Lsn gate{0};
    peer::OrphansAck ack;
  };

  bool may_write() const;
  void judge(const storage::RecordView& record, Judged& judged);
  bool everybody_has_offered_all() const;

  const ClusterView& cluster_;
  const TurnClock& clock_;
  RecordLog& log_;
  KeyAccess& keys_;
  const Obstacles obstacles_;
  std::map<storage::NodeId, Stated> stated_;
  std::deque<Waiting> waiting_;
  int64_t looked_us_ = 0;
  // The membership for which the horizon was logged. The founding one has no record before it.
  storage::Lsn horizon_told_for_{1};
  uint64_t merged_records_ = 0;
};

}  // namespace kvorum::server
