// The other half of merging (orphan_merge.h): a node that had to drop records offers them to the
// leader, file after file, some records at a time, until each has been judged and what was merged
// is committed. Then the file gets another name. Belongs to the loop; files are read on a
// background thread.
#pragma once

#include <cstdint>
#include <deque>
#include <string>

#include "server/cluster/merge/orphan_merge.h"
#include "server/cluster/view/cluster_view.h"
#include "server/cluster/wire/peer_message.h"
#include "server/engine/host/host.h"
#include "server/engine/host/turn_clock.h"
#include "server/engine/log/record_log.h"
#include "storage/disk/types.h"

namespace kvorum::server {

class OrphanOffer {
 public:
  // `own`: this node's own, used when it is the leader itself.
  OrphanOffer(const ClusterView& cluster, Host& host, const TurnClock& clock, const RecordLog& log,
              OrphanMerge& own)
      : cluster_(cluster), host_(host), clock_(clock), log_(log), own_(own) {}

  // Finds files that earlier runs have left.
  void start();
  // A file was saved.
  void saved(std::string path);
  void receive(storage::NodeId from, const peer::OrphansAck& ack);
  void leader_changed();
  void link_ready(storage::NodeId peer);
  void link_lost(storage::NodeId peer);
  // Does the next step, if that is possible now.
  void step();

  // Files that were not offered completely. 1 until the directory was read, as there may be some.
  uint64_t files_left() const { return listed_ ? files_.size() : 1; }

 private:
  static constexpr size_t kChunkBytes = 64 * 1024;
  // An answer that takes longer counts as lost.
  static constexpr int64_t kAnswerUs = 2'000'000;
  static constexpr int64_t kComeAgainUs = 200'000;

  // This cluster merges, and the directory was read.
  bool active() const;
  // Tells the leader how many files are left, unless it knows. REQUIRES: active().
  void tell_files_left();
  void load();
  void offer_some();
  void offer_to_self();
  void answered(const OrphanMerge::Judged& judged);
  void file_done();
  // The first file is finished, or unusable: goes on with the next one.
  void next_file();

  const ClusterView& cluster_;
  Host& host_;
  const TurnClock& clock_;
  const RecordLog& log_;
  OrphanMerge& own_;
  bool listed_ = false;
  std::deque<std::string> files_;  // paths, oldest first
  bool busy_ = false;              // the background thread uses the first file
  bool loaded_ = false;
  std::string records_;  // of the first file, those that can be merged, while they are offered
  size_t offered_ = 0;   // bytes of them that were judged

  // What a leader was told last; told_ 0: nothing, or the link to it was lost since.
  storage::NodeId told_{0};
  storage::Term told_term_{0};
  uint64_t told_files_ = 0;

  // The records under way; asked_ 0: none are.
  storage::NodeId asked_{0};
  storage::Term asked_term_{0};
  size_t chunk_bytes_ = 0;
  storage::Position chunk_last_;
  OrphanMerge::Judged own_judged_;  // asked_ is this node
  int64_t asked_us_ = 0, again_at_us_ = 0;
  uint64_t merged_ = 0, lost_ = 0, kept_ = 0;  // of this file
};

}  // namespace kvorum::server
