// Polls for failures that no event reports: a hung disk write, a lagging replica or CHANGES
// consumer, low memory. Logs when one begins and ends. Belongs to the loop.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>

#include "server/shell/process/control_groups.h"
#include "storage/disk/types.h"

namespace kvorum::server {

class Node;

class FailureWatch {
 public:
  struct Findings {
    int64_t write_us = 0;  // for how long the log's current write and sync have been running
    int64_t replica_lag_us = 0, consumer_lag_us = 0;  // of the slowest
    std::optional<CgroupMemory> memory;
    bool sync_hung = false, replica_lags = false, consumer_lags = false, memory_low = false;
  };

  // REQUIRES: this object outlives the jobs of the node's background thread.
  explicit FailureWatch(Node& node);

  // Call every few milliseconds.
  void tick();
  const Findings& findings() const { return findings_; }

 private:
  // The records up to `lsn` were committed at `at_us` or before.
  struct CommitMark {
    storage::Lsn lsn{0};
    int64_t at_us = 0;
  };

  void watch_write(int64_t now_us);
  void watch_readers(int64_t now_us);
  // A lower bound of the age of the first committed record after `position`; 0: there is none.
  int64_t lag_us(storage::Lsn position, int64_t now_us) const;
  void read_memory();
  void judge_memory();

  Node& node_;
  std::string cgroup_root_;
  Findings findings_;
  int64_t write_id_ = 0;  // RecordLog::disk_busy_since_us() at the last tick
  // Times are TurnClock::patience_us(): a long command is no fault of the disk or of a reader.
  int64_t write_seen_us_ = 0, next_look_us_ = 0;
  std::deque<CommitMark> marks_;  // oldest first
  bool reading_memory_ = false;
};

}  // namespace kvorum::server
