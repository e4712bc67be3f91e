// What `stats` says about an archive: its histories, and the moments that can be restored. Pure,
// any thread.
#pragma once

#include <span>
#include <string>

#include "storage/archive/history.h"
#include "tools/json.h"

namespace kvorum::tools {

// Several lines, without a newline at the end.
[[nodiscard]] std::string archive_stats_text(
    std::span<const storage::ArchiveHistory* const> histories);
[[nodiscard]] JsonObject archive_stats_json(
    std::span<const storage::ArchiveHistory* const> histories);

}  // namespace kvorum::tools
