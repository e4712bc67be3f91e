// A server that takes Redis's place finds Redis's files, and has to serve their data.
// docs/migrate/importing.md has the rules. Blocks on the disk; one thread.
#pragma once

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "base/progress.h"
#include "server/engine/host/host.h"
#include "server/engine/options/options.h"

namespace kvorum::server {

// Call it before the node starts. If the data directory has never been used, imports the files that
// count; it warns of all others. After an error the server must not start, as it would lack data.
// `may_begin` is asked before an import, and before an empty start where Redis may yet save. It
// fails if Redis may still be running: what it writes from now on would never be imported.
[[nodiscard]] absl::Status import_at_first_start(Host& host, const OptionTable& options,
                                                 base::Progress& progress,
                                                 absl::FunctionRef<absl::Status()> may_begin);

}  // namespace kvorum::server
