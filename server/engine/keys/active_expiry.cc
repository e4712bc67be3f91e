#include "server/engine/keys/active_expiry.h"

#include <algorithm>
#include <utility>

#include "server/engine/node.h"
#include "server/engine/request_ids.h"
#include "storage/keyspace/table.h"

namespace kvorum::server {

namespace {

constexpr int64_t kMaxCatchUpUs = 20'000;

size_t count_expiring(const storage::Keyspace& keyspace) {
  size_t count = 0;
  for (int database = 0; database < storage::kTableCount; ++database) {
    count += keyspace.expires(database) + keyspace.hashes_with_expiring_fields(database);
  }
  return count;
}

}  // namespace

bool ActiveExpiry::tick() {
  const std::optional<Behind> behind = std::exchange(behind_, std::nullopt);
  if (!node_.may_remove_keys()) return false;
  delete_old_request_ids();
  Host& host = node_.host();
  const bool monitored = node_.options().values().latency_monitor_threshold_ms != 0;
  const int64_t begin_us = monitored ? host.stopwatch_us() : 0;
  const bool more = behind.has_value() ? catch_up(*behind) : node_.keys().expire_some();
  if (monitored) {
    node_.latency().sample("expire-cycle", (host.stopwatch_us() - begin_us) / 1000,
                           node_.clock().now_us() / 1'000'000);
  }
  if (more) behind_ = Behind{count_expiring(node_.keyspace()), host.stopwatch_us()};
  return more;
}

// One turn may write thousands of keys. So this deletes two for each expiring key that the turn has
// added, but takes at most twice as long as the turn.
bool ActiveExpiry::catch_up(const Behind& behind) {
  const size_t keys = count_expiring(node_.keyspace());
  const size_t added = keys - std::min(keys, behind.expiring_keys);
  const int64_t now_us = node_.host().stopwatch_us();
  const int64_t end_us = now_us + std::min(2 * (now_us - behind.stopwatch_us), kMaxCatchUpUs);
  while (node_.keys().expire_some()) {
    const bool enough = count_expiring(node_.keyspace()) + 2 * added <= keys;
    if (enough || node_.host().stopwatch_us() >= end_us || !node_.may_remove_keys()) return true;
  }
  return false;
}

// Deletes ids that have more than request-id-ttl left. An id made while the clock was a year ahead
// would otherwise stay for a year. But the clock may instead be behind now, so an id goes only
// after this node has known it for request-id-ttl of monotonic time.
void ActiveExpiry::delete_old_request_ids() {
  constexpr int kIdsPerRecord = 256;
  const Options& options = node_.options().values();
  const TurnClock& clock = node_.clock();
  const int64_t ttl_ms = 1000 * options.request_id_ttl_s;
  for (int i = 0; i < kIdsPerRecord; ++i) {
    const storage::Entry* id = node_.keyspace().table(storage::kSystemDatabase)->expiries().last();
    if (id == nullptr || id->expiry_ms() <= clock.now_ms() + ttl_ms) break;
    if (!checkpoint_.has_value() || id->stamp().hlc > checkpoint_->committed) {
      checkpoint_ = Checkpoint{node_.log().commit_hlc(), clock.monotonic_us()};
    }
    if (clock.monotonic_us() - checkpoint_->monotonic_us <= 1000 * ttl_ms) break;
    // request-id-ttl may have been lowered: older ids keep their expiry while there is room.
    if (request_id_bytes(node_.keyspace()) <= options.request_id_memory / 2) break;
    node_.keys().change({.kind = storage::EffectKind::kDelete,
                         .database = storage::kSystemDatabase,
                         .key = id->key()});
  }
  if (node_.log().record_open()) node_.log().seal();
}

}  // namespace kvorum::server
