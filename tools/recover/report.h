// The output of `recover`: a line for each key, and the sums. Prints to standard output; one
// thread.
#pragma once

#include "absl/status/status.h"
#include "storage/restore/replay.h"
#include "tools/recover/recover.h"

namespace kvorum::tools {

void print_recovered_key(const RecoveredKey& key, bool dry_run, bool json);
// `status`: that of recover_keys().
void print_recovery_sums(const storage::RestoreReport& source, const RecoverOptions& options,
                         const RecoverCounts& counts, const absl::Status& status, bool json);

}  // namespace kvorum::tools
