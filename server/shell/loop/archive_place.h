// Refuses an archive that would be lost together with the data directory. Any thread; blocks.
#pragma once

#include "absl/status/status.h"
#include "server/engine/options/options.h"

namespace kvorum::server {

// Follows links. Neither directory needs to exist yet.
[[nodiscard]] absl::Status check_archive_is_outside(const Options& options);

}  // namespace kvorum::server
