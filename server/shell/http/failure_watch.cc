#include "server/shell/http/failure_watch.h"

#include <algorithm>
#include <cstdlib>
#include <memory>
#include <utility>

#include "base/text.h"
#include "server/engine/log/disk_writer.h"
#include "server/engine/log/log_scan.h"
#include "server/engine/node.h"
#include "server/migration/core/migration.h"

namespace kvorum::server {

FailureWatch::FailureWatch(Node& node) : node_(node) {
  // For tests, which imitate the files.
  if (const char* root = std::getenv("KVORUM_CGROUP_ROOT")) cgroup_root_ = root;
}

void FailureWatch::tick() {
  constexpr int64_t kLookIntervalUs = 1'000'000;
  const int64_t now_us = node_.clock().patience_us();
  watch_write(now_us);
  if (now_us < next_look_us_) return;
  next_look_us_ = now_us + kLookIntervalUs;
  if (node_.loaded()) watch_readers(now_us);
  read_memory();
}

void FailureWatch::watch_write(int64_t now_us) {
  constexpr int64_t kDelayedUs = 2'000'000;  // as for Redis's aof_delayed_fsync
  constexpr int64_t kHungUs = 5'000'000;
  const int64_t id = node_.log().disk().busy_since_us();
  if (std::exchange(write_id_, id) != id || id == 0) write_seen_us_ = now_us;
  const int64_t before_us = std::exchange(findings_.write_us, now_us - write_seen_us_);
  if (before_us < kDelayedUs && findings_.write_us >= kDelayedUs) {
    ++node_.statistics().delayed_syncs;
  }
  const bool hung = findings_.write_us >= kHungUs;
  if (std::exchange(findings_.sync_hung, hung) == hung) return;
  if (hung) {
    node_.host().log(LogLevel::kWarning,
                     base::concat("a write or sync of the log hangs: no answer from the disk for ",
                                  kHungUs / 1'000'000, " s"));
  } else {
    node_.host().log(LogLevel::kInfo,
                     base::concat("the disk has answered after ", before_us / 1'000'000, " s"));
  }
}

void FailureWatch::watch_readers(int64_t now_us) {
  constexpr size_t kMostMarks = 3600;
  constexpr int64_t kLaggingUs = 10'000'000;
  const storage::Lsn settled = newest_settled(node_.log()).position.lsn;
  while (!marks_.empty() && marks_.back().lsn > settled) marks_.pop_back();
  if (marks_.empty() || marks_.back().lsn < settled) marks_.push_back({settled, now_us});
  if (marks_.size() > kMostMarks) marks_.pop_front();

  const auto judge = [this](const char* reader, int64_t behind_us, int64_t limit_us, bool& lags) {
    const bool lagged = std::exchange(lags, behind_us >= limit_us);
    if (lags && !lagged) {
      node_.host().log(
          LogLevel::kWarning,
          base::concat("a reader of the log lags: a ", reader, " is ", behind_us / 1'000'000,
                       " s behind; find it in INFO replication or CLIENT LIST"));
    } else if (lagged && !lags) {
      node_.host().log(LogLevel::kInfo,
                       base::concat("the lagging ", reader, " has caught up or left"));
    }
  };
  Migration& migration = migration_of(node_);
  findings_.replica_lag_us = lag_us(migration.replicas().slowest_position(), now_us);
  findings_.consumer_lag_us = lag_us(migration.readers().slowest_position(), now_us);
  // A feed may know a healthy replica's position only as of the last PING.
  const int64_t ping_us = node_.options().values().repl_ping_period_s * 1'000'000;
  judge("replica", findings_.replica_lag_us, kLaggingUs + ping_us, findings_.replica_lags);
  judge("CHANGES consumer", findings_.consumer_lag_us, kLaggingUs, findings_.consumer_lags);
}

int64_t FailureWatch::lag_us(storage::Lsn position, int64_t now_us) const {
  const auto next =
      std::partition_point(marks_.begin(), marks_.end(),
                           [position](const CommitMark& mark) { return mark.lsn <= position; });
  return next == marks_.end() ? 0 : now_us - next->at_us;
}

// Not on the loop: the kernel may take milliseconds to add up a group's figures.
void FailureWatch::read_memory() {
  if (std::exchange(reading_memory_, true)) return;
  auto memory = std::make_shared<std::optional<CgroupMemory>>();
  node_.host().run(
      Lane::kBackground, [memory, root = cgroup_root_] { *memory = read_cgroup_memory(root); },
      [this, memory] {
        reading_memory_ = false;
        findings_.memory = *memory;
        judge_memory();
      });
}

void FailureWatch::judge_memory() {
  // Two thresholds, so that usage around one of them does not fill the log.
  const double threshold = findings_.memory_low ? 0.85 : 0.9;
  const std::optional<CgroupMemory>& memory = findings_.memory;
  const bool low = memory.has_value() && memory->used_ratio() >= threshold;
  if (std::exchange(findings_.memory_low, low) == low) return;
  if (low) {
    node_.host().log(
        LogLevel::kWarning,
        base::concat("memory is near the cgroup's limit: ", memory->used_bytes, " of ",
                     memory->limit_bytes, " bytes are in use. Raise the limit or lower maxmemory"));
  } else {
    node_.host().log(LogLevel::kInfo, "memory is no longer near the cgroup's limit");
  }
}

}  // namespace kvorum::server
