// Decides from the two hello messages whether this region accepts a link with another. Pure.
#pragma once

#include <optional>

#include "server/regions/transport/link_messages.h"
#include "storage/regions/region_state.h"

namespace kvorum::server {

// Returns nullopt to accept. A refusal's text is shown in both regions. `table_committed`: the
// removals in `table` can no longer be rolled back.
[[nodiscard]] std::optional<link::Refusal> judge_greeting(const storage::RegionTable& table,
                                                          bool table_committed,
                                                          const link::Hello& ours,
                                                          const link::Hello& theirs);

}  // namespace kvorum::server
