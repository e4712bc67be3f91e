// Verifies every byte of an archive, and that no object is missing. Blocks; one thread.
#pragma once

#include <functional>
#include <string_view>

#include "absl/status/status.h"
#include "base/progress.h"
#include "storage/archive/object_fetcher.h"

namespace kvorum::tools {

// Checks the histories whose id begins with `history`. Calls `line` for what was found good, and
// for each fault. kDataLoss names the first fault, and the last moment before it that is whole.
[[nodiscard]] absl::Status verify_archive(const storage::ArchiveAccess& access,
                                          std::string_view history,
                                          const std::function<void(std::string_view)>& line,
                                          base::Progress& progress);

}  // namespace kvorum::tools
