// Recovery reads the log only after the snapshot's cut, and a leader ships only records whose terms
// it knows. A region's follower needs the backlog too, so these terms are read from the older
// segments. Blocks on the disk; any one thread.
#pragma once

#include "absl/status/status.h"
#include "replication/term_index.h"
#include "storage/disk/file_system.h"
#include "storage/log/log_plan.h"

namespace kvorum::server {

// Extends `terms` back to the start of `plan`. A segment with only one term is not read in full.
// After an error `terms` is unchanged.
[[nodiscard]] absl::Status add_earlier_terms(storage::FileSystem& files,
                                             const storage::LogPlan& plan,
                                             replication::TermIndex& terms);

}  // namespace kvorum::server
