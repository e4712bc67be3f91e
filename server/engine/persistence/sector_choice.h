// The sector size that the log pads its syncs to: the device's, or the option's. Belongs to the
// loop.
#pragma once

#include <cstdint>

#include "server/engine/host/host.h"
#include "server/engine/options/options.h"

namespace kvorum::server {

// Logs the choice, and warns if it is smaller than the device's. REQUIRES: the data directory is
// open.
[[nodiscard]] uint64_t choose_sector_bytes(Host& host, const Options& options);

}  // namespace kvorum::server
