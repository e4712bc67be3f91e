// The import of a first start (server/import/first_start.h), with what it needs of the process.
#pragma once

#include "absl/status/status.h"
#include "server/engine/host/host.h"
#include "server/engine/options/options.h"
#include "server/shell/net/listener.h"

namespace kvorum::server {

// Blocks. Call it before signal handlers are installed, so that a signal ends the import. REQUIRES:
// `listeners` are closed.
[[nodiscard]] absl::Status import_before_start(Host& host, const OptionTable& options,
                                               Listeners& listeners);

}  // namespace kvorum::server
