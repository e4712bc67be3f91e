// The restore of a first start (server/import/first_restore.h), with what it needs of the process.
#pragma once

#include "absl/status/status.h"
#include "server/engine/host/host.h"
#include "server/engine/options/options.h"

namespace kvorum::server {

// Blocks. SIGTERM and SIGINT end it with kCancelled. REQUIRES: the loop handles no signals yet, and
// the metrics port is closed.
[[nodiscard]] absl::Status restore_before_start(Host& host, const OptionTable& table, bool founder);

}  // namespace kvorum::server
