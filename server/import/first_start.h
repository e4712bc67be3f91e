// Imports Redis's data files when kvorum is first started in place of a Redis server.
// docs/migrate/importing.md has the rules. Blocks on the disk; one thread.
#pragma once

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "base/progress.h"
#include "server/engine/host/host.h"
#include "server/engine/options/options.h"
#include "server/import/import.h"

namespace kvorum::server {

// For an import into the data directory, as a new cluster.
[[nodiscard]] ImportOptions first_import_options(Host& host, const OptionTable& table);

// Call before the node starts. If the data directory is unused, imports the files that Redis would
// load, and warns of the others. After an error the server must not start, as it would lack data.
// `may_begin` is called before an import, and before starting empty where Redis may still save. It
// must fail if Redis may still be running, as Redis's later writes would never be imported.
[[nodiscard]] absl::Status import_at_first_start(Host& host, const OptionTable& options,
                                                 base::Progress& progress,
                                                 absl::FunctionRef<absl::Status()> may_begin);

}  // namespace kvorum::server
