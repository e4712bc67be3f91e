#include "storage/archive/continuation.h"

#include <algorithm>

namespace kvorum::storage {

std::vector<Continuation> find_continuations(const ArchiveFolder& folder) {
  std::vector<Continuation> found;
  for (const ArchiveChain& chain : folder.chains()) {
    Continuation& next = found.emplace_back();
    next.tip = chain.tip;
    next.write_ms = chain.last_write_ms();
    next.needs_snapshot = !chain.can_restore_tip();
    if (!chain.spans.empty()) next.newest_snapshot = *chain.spans.back().snapshots.back();
    for (const ArchiveObject* object : chain.objects) {
      next.uptime_ms = std::max(next.uptime_ms, object->writer.uptime_ms);
      if (!object->is_snapshot() && object->to.lsn > next.newest_snapshot.from.lsn) {
        next.log_bytes_since += object->bytes;
      }
    }
  }
  return found;
}

}  // namespace kvorum::storage
