// Whether a region links with the one that has greeted it. Pure.
#pragma once

#include <optional>

#include "server/regions/transport/link_messages.h"
#include "storage/regions/region_state.h"

namespace kvorum::server {

// nullopt: it does. The text of a refusal is read at both ends. `table_committed`: a removal that
// the table names will stay.
[[nodiscard]] std::optional<link::Refusal> judge_greeting(const storage::RegionTable& table,
                                                          bool table_committed,
                                                          const link::Hello& ours,
                                                          const link::Hello& theirs);

}  // namespace kvorum::server
