#include "server/engine/persistence/disk_room.h"

#include <algorithm>

namespace kvorum::server {
namespace {

constexpr uint64_t kLongLogBytes = 16 << 20;

uint64_t minus(uint64_t a, uint64_t b) { return a - std::min(a, b); }

}  // namespace

DiskPlan plan_disk(const DiskUse& use) {
  const uint64_t missing = minus(use.next_snapshot, use.snapshot_held);
  const uint64_t shortfall = minus(missing, use.free + use.spare_held);
  const uint64_t margin = use.next_snapshot / 8;  // the data may grow after this plan
  DiskPlan plan;
  plan.snapshot_fits = shortfall == 0;
  plan.spare_to_give = minus(missing + std::min(missing, margin), use.free);
  // Spare segments are for a disk that is full: writes wait for a snapshot before they are used up.
  plan.log_left = minus(use.free + minus(use.log_held, use.spare_held), missing);
  const uint64_t whole = plan.log_left + use.log_since + use.history;  // that the log ever has
  plan.snapshot_at = whole / 2;
  plan.excess = minus(whole / 4, plan.log_left) + shortfall;
  plan.low = whole / 16;
  plan.segment_bytes = (whole + use.backlog) / 32;
  // Reserve the room for the next snapshot: then others cannot take it, and a quota that the file
  // system does not tell cannot prevent it. Not while the log is short: a new node's files stay
  // small.
  const bool worthwhile = use.log_since > std::min(plan.low / 2, kLongLogBytes);
  if (worthwhile && missing > 0 && missing + margin < use.free / 2) {
    plan.hold = use.next_snapshot + margin;
    plan.log_left = minus(plan.log_left, margin);
  }
  plan.snapshot_helps = plan.snapshot_fits && use.log_since > plan.low;
  return plan;
}

}  // namespace kvorum::server
