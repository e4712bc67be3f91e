#include "server/engine/keys/active_expiry.h"

#include <algorithm>
#include <utility>

#include "server/engine/keys/request_id_usage.h"
#include "storage/keyspace/table.h"

namespace kvorum::server {

namespace {

constexpr int64_t kMaxCatchUpUs = 20'000;

// Of those that this region removes.
size_t count_expiring(const KeyChanges& changes) {
  const storage::Keyspace& keyspace = changes.keyspace();
  size_t count = keyspace.expires(storage::kSystemDatabase);
  for (const int database : keyspace.databases()) {
    if (changes.hides_due(database)) continue;
    count += keyspace.expires(database) + keyspace.hashes_with_expiring_fields(database);
  }
  return count;
}

}  // namespace

bool ActiveExpiry::tick() {
  const std::optional<Behind> behind = std::exchange(behind_, std::nullopt);
  if (!task_.may_write({})) return false;
  delete_old_request_ids();
  const bool monitored = task_.options.latency_monitor_threshold_ms != 0;
  const int64_t begin_us = monitored ? task_.host.stopwatch_us() : 0;
  const bool more = behind.has_value() ? catch_up(*behind) : expiry_.expire_some();
  if (monitored) {
    latency_.sample("expire-cycle", (task_.host.stopwatch_us() - begin_us) / 1000,
                    task_.clock.now_us() / 1'000'000);
  }
  if (more) {
    behind_ = Behind{count_expiring(task_.changes), task_.host.stopwatch_us()};
    ++task_.statistics.unfinished_expiry_cycles;
  }
  return more;
}

// One turn may write thousands of keys. So this deletes two for each expiring key that the turn has
// added, but takes at most twice as long as the turn.
bool ActiveExpiry::catch_up(const Behind& behind) {
  const size_t keys = count_expiring(task_.changes);
  const size_t added = keys - std::min(keys, behind.expiring_keys);
  TimeSlice time(task_.budget,
                 std::min(2 * (task_.host.stopwatch_us() - behind.stopwatch_us), kMaxCatchUpUs));
  while (expiry_.expire_some()) {
    const bool enough = count_expiring(task_.changes) + 2 * added <= keys;
    if (enough || time.over_now() || !task_.may_write({})) return true;
  }
  return false;
}

// Deletes ids that have more than request-id-ttl left. An id made while the clock was a year ahead
// would otherwise stay for a year. But the clock may instead be behind now, so an id goes only
// after this node has known it for request-id-ttl of monotonic time.
void ActiveExpiry::delete_old_request_ids() {
  constexpr int kIdsPerRecord = 256;
  const int64_t ttl_ms = 1000 * task_.options.request_id_ttl_s;
  for (int i = 0; i < kIdsPerRecord; ++i) {
    const storage::Entry* id = task_.keyspace().table(storage::kSystemDatabase)->expiries().last();
    if (id == nullptr || id->expiry_ms() <= task_.clock.now_ms() + ttl_ms) break;
    if (!checkpoint_.has_value() || id->stamp().hlc > checkpoint_->committed) {
      checkpoint_ = Checkpoint{task_.log.commit_hlc(), task_.clock.monotonic_us()};
    }
    if (task_.clock.monotonic_us() - checkpoint_->monotonic_us <= 1000 * ttl_ms) break;
    // request-id-ttl may have been lowered: older ids keep their expiry while there is room.
    if (request_id_bytes(task_.keyspace()) <= task_.options.request_id_memory / 2) break;
    task_.changes.apply({.kind = storage::EffectKind::kDelete,
                         .database = storage::kSystemDatabase,
                         .key = id->key()});
  }
  task_.changes.seal();
}

}  // namespace kvorum::server
