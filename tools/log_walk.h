// Shows a visitor the records of a whole log, in order and each once, without frames. Blocks; one
// thread.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "tools/archive_input.h"
#include "tools/change_filter.h"
#include "tools/segment_dump.h"

namespace kvorum::tools {

struct LogWalk {
  LogWindow window;
  LogVisitor& visitor;
  base::Progress& progress;
  // Is told of records that are missing: "nothing found" must not be mistaken for "nothing
  // happened".
  std::function<void(std::string_view)> warn;
};

// Reads every history whose id begins with `history`. It goes on after a damaged object, and
// returns kDataLoss at the end.
[[nodiscard]] absl::Status walk_archive(ArchiveInput& archive, std::string_view history,
                                        const LogWalk& walk);

// Leaves out superseded and orphaned records, whose lsns mean other records in a restore.
[[nodiscard]] absl::Status walk_directory(storage::FileSystem& files, const std::string& directory,
                                          const LogWalk& walk);

}  // namespace kvorum::tools
