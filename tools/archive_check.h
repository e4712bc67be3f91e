// Verifies every byte of an archive, and that no object is missing. Blocks; one thread.
#pragma once

#include <functional>
#include <string_view>

#include "absl/status/status.h"
#include "base/progress.h"
#include "storage/archive/object_fetcher.h"
#include "tools/change_filter.h"

namespace kvorum::tools {

// Checks the histories whose id begins with `history`. Calls `line` for what was found good, and
// for each fault. kDataLoss names the first fault, and the last moment before it that is whole.
// With a window it reads only what a restore of those moments needs; kNotFound if that is nothing.
[[nodiscard]] absl::Status verify_archive(const storage::ArchiveAccess& access,
                                          std::string_view history,
                                          const std::function<void(std::string_view)>& line,
                                          base::Progress& progress, const LogWindow& window = {});

}  // namespace kvorum::tools
