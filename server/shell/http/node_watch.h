// Measures what only the metrics need, by polling the node after each event loop iteration (turn),
// so that commands have no overhead. Belongs to the loop.
#pragma once

#include <cstdint>
#include <deque>

#include "server/shell/http/sample.h"
#include "storage/disk/types.h"

namespace kvorum::server {

class Node;

class NodeWatch {
 public:
  explicit NodeWatch(Node& node) : node_(node) {}

  void end_turn();

  // Commit latency of the records made here as leader, from the end of the turn that made them.
  const Durations& commits() const { return commits_; }
  // Log sync latency. If a write syncs several times, as at a segment's end, only the last counts.
  const Durations& fsyncs() const { return fsyncs_; }
  // Leaders that this node has known after its first one.
  uint64_t leader_changes() const { return leader_changes_; }
  // A line that begins with ALARM was logged in the last minutes.
  bool alarm_logged() const;

 private:
  // The records that were made in one turn.
  struct Made {
    uint64_t first = 0, last = 0;
    int64_t at_us = 0;
  };

  void watch_leader();
  void watch_commits();
  void watch_fsyncs();

  Node& node_;
  Durations commits_, fsyncs_;
  std::deque<Made> uncommitted_;
  storage::Term leading_term_{0};  // of uncommitted_
  uint64_t last_lsn_ = 0;
  int64_t write_started_us_ = 0;
  uint64_t syncs_ = 0;
  storage::Term leader_term_{0};  // the newest in which a leader was known
  uint64_t leader_changes_ = 0;
  uint64_t alarm_lines_ = 0;
  int64_t alarm_us_ = 0;
};

}  // namespace kvorum::server
