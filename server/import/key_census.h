// The last step of an import: handles expired keys and hash fields, which replayed commands may
// have needed until now, and counts the keys. One thread.
#pragma once

#include <cstdint>

#include "server/import/import_report.h"
#include "server/import/replay_node.h"

namespace kvorum::server {

// Deletes what has expired or, with `keep_expired`, removes its expiry. Adds to `report`'s counts.
void take_census(ReplayNode& node, uint64_t now_ms, bool keep_expired, ImportReport& report);

}  // namespace kvorum::server
