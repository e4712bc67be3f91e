#include "server/shell/http/node_watch.h"

#include <algorithm>
#include <utility>

#include "server/cluster/core/cluster_of.h"
#include "server/engine/log/disk_writer.h"
#include "server/engine/node.h"
#include "server/shell/logging/log_counts.h"
#include "storage/log/wal.h"

namespace kvorum::server {

void NodeWatch::end_turn() {
  if (const uint64_t lines = log_counts.alarms; std::exchange(alarm_lines_, lines) != lines) {
    alarm_us_ = node_.host().monotonic_us();
  }
  if (!node_.loaded()) return;
  watch_leader();
  watch_commits();
  watch_fsyncs();
}

bool NodeWatch::alarm_logged() const {
  constexpr int64_t kShownUs = 300'000'000;
  return alarm_us_ != 0 && node_.host().monotonic_us() - alarm_us_ < kShownUs;
}

void NodeWatch::watch_leader() {
  const Cluster& cluster = cluster_of(node_);
  if (cluster.leader() == storage::kNobody || cluster.term() == leader_term_) return;
  if (std::exchange(leader_term_, cluster.term()) != storage::Term{0}) ++leader_changes_;
}

void NodeWatch::watch_commits() {
  const RecordLog& log = node_.log();
  const uint64_t last = log.last().lsn.value(), commit = log.commit().lsn.value();
  const uint64_t before = std::exchange(last_lsn_, last);
  // A new term, or a full disk has undone records.
  if (!log.leading() || std::exchange(leading_term_, log.term()) != log.term() || last < before) {
    uncommitted_.clear();
    return;
  }
  if (last > before) uncommitted_.push_back({before + 1, last, node_.clock().monotonic_us()});
  if (uncommitted_.empty() || uncommitted_.front().first > commit) return;
  const int64_t now_us = node_.host().monotonic_us();
  while (!uncommitted_.empty() && uncommitted_.front().first <= commit) {
    Made& made = uncommitted_.front();
    const uint64_t end = std::min(made.last, commit) + 1;
    commits_.record(now_us - made.at_us, end - made.first);
    made.first = end;
    if (made.first > made.last) uncommitted_.pop_front();
  }
}

// The log has one write out at a time, and a turn ends at most one.
void NodeWatch::watch_fsyncs() {
  const int64_t started_us = node_.log().disk().write_started_us();
  const int64_t before_us = std::exchange(write_started_us_, started_us);
  if (before_us == started_us) return;
  const storage::WalStats wal = node_.log().wal().stats();
  if (std::exchange(syncs_, wal.syncs) != wal.syncs) {
    fsyncs_.record(static_cast<int64_t>(wal.last_sync_us));
  }
}

}  // namespace kvorum::server
