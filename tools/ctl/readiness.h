// The command `ready`: a health check for images that have no HTTP client. Blocks.
#pragma once

#include "absl/status/status.h"

namespace kvorum::ctl {

// Asks the node on this machine. `metrics_port` 0: at the usual ports. An error has the reason.
[[nodiscard]] absl::Status check_readiness(int metrics_port);

}  // namespace kvorum::ctl
