// The manifest of Redis's directory of append-only files. Each line names one:
//
//   file appendonly.aof.1.base.rdb seq 1 type b
//
// The type is b for the base file, i for an incremental file, h for an obsolete (history) file.
// Pure, any thread.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace kvorum::server {

inline constexpr size_t kMaxManifestBytes = size_t{1} << 20;

// Returns the names of the base and incremental files in load order: at least one, and none
// contains a slash. kDataLoss says which line is wrong, and why.
[[nodiscard]] absl::StatusOr<std::vector<std::string>> parse_aof_manifest(std::string_view text);

}  // namespace kvorum::server
