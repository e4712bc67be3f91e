// Restores the archive that the option `restore-from` names into an unused data directory. Blocks
// on the disk and the store; one thread.
#pragma once

#include <memory>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/progress.h"
#include "server/engine/host/host.h"
#include "server/engine/options/options.h"
#include "storage/archive/store.h"

namespace kvorum::server {

// Call before the node starts. Returns the archive that has to be restored now, or null. A node
// with peers restores only if it is the `founder`: it has just asked them, and would have founded a
// cluster. Otherwise this removes what an interrupted restore has left, so that the node can ask.
[[nodiscard]] absl::StatusOr<std::unique_ptr<storage::ArchiveStore>> prepare_first_restore(
    Host& host, const Options& options, bool founder);

// After an error the server must not start, as it would lack data. The next start tries again.
[[nodiscard]] absl::Status restore_at_first_start(Host& host, const OptionTable& table,
                                                  storage::ArchiveStore& store,
                                                  base::Progress& progress);

}  // namespace kvorum::server
