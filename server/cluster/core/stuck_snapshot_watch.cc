#include "server/cluster/core/stuck_snapshot_watch.h"

#include <utility>

#include "server/engine/node.h"
#include "server/engine/options/write_timeout.h"
#include "server/engine/persistence/persistence.h"

namespace kvorum::server {

void StuckSnapshotWatch::tick() {
  const int64_t now_us = node_.clock().monotonic_us();
  const RecordLog& log = node_.log();
  const bool waits = cluster_.leads() && log.commit() < log.last() &&
                     node_.persistence().snapshot_waits_for_log() && snapshots_.witness_waits();
  if (std::exchange(commit_, log.commit().lsn) != commit_ || !waits) commit_moved_us_ = now_us;
  if (!waits || now_us - commit_moved_us_ <
                    write_timeout_us(node_.options().values(), log.uncommitted_record_bytes()))
    return;
  node_.host().log(
      LogLevel::kWarning,
      "writes wait for a witness that waits for a snapshot: stepping down to take one. "
      "Give the witness more disk");
  if (node_.persistence().restart_snapshot_later()) driver_.step_down();
}

}  // namespace kvorum::server
