// Reading a data directory that a server is changing. The tool takes no lock, so a file may be
// renamed, removed or reused between two reads, which looks like damage. Blocks on the disk.
#pragma once

#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "storage/disk/file_system.h"

namespace kvorum::tools {

// Calls `read` until what it finds cannot come from a change by the server: it finds nothing wrong,
// or `paths` (directories or files) have not changed meanwhile, or an earlier call found the same.
// `read` starts from scratch each time, and appends to `warnings` any damage that it tolerates.
// Returns the status of the last call, or kAborted if the calls never agree.
[[nodiscard]] absl::Status read_until_stable(
    storage::FileSystem& files, const std::vector<std::string>& paths,
    absl::FunctionRef<absl::Status(std::string& warnings)> read);

// True if the file's directory no longer has its name.
[[nodiscard]] bool is_gone(storage::FileSystem& files, const std::string& path);

// True for the newest segment if the end mark does not name it yet. Then no record was written to
// it, and it may still be empty or hold what it had as a spare.
[[nodiscard]] bool is_ahead_of_end_mark(storage::FileSystem& files, const std::string& path);

}  // namespace kvorum::tools
