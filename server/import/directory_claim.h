// Servers of Redis can share a `dir`, each with file names of its own. kvorum's files have fixed
// names, so such servers would take turns at serving one set of data. A small file, the claim,
// holds the names of the server whose directory it is. Blocks.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "server/engine/options/options.h"
#include "storage/disk/file_system.h"

namespace kvorum::server {

[[nodiscard]] bool has_claimed(storage::FileSystem& files, const Options& options,
                               const std::string& directory);

// These two do nothing unless the data directory was given as `dir`. REQUIRES: its lock is held.
// For new data: it replaces any other claim.
[[nodiscard]] absl::Status write_claim(storage::FileSystem& files, const Options& options);
// Writes the claim if there is none. An error if there is another server's.
[[nodiscard]] absl::Status claim_directory(storage::FileSystem& files, const Options& options);

}  // namespace kvorum::server
