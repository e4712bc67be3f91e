// Keeps two servers from using one data directory. Redis servers can share a `dir` by using
// different file names, but kvorum's names are fixed. So a small file, the "claim", identifies the
// owner by its dbfilename, appenddirname and appendfilename. Blocks on the disk.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "server/engine/options/options.h"
#include "storage/disk/file_system.h"

namespace kvorum::server {

[[nodiscard]] bool has_claimed(storage::FileSystem& files, const Options& options,
                               const std::string& directory);

// These two do nothing unless the data directory was given as `dir`. REQUIRES: its lock is held.
// For new data: replaces any existing claim.
[[nodiscard]] absl::Status write_claim(storage::FileSystem& files, const Options& options);
// Writes the claim if there is none. An error if there is another server's.
[[nodiscard]] absl::Status claim_directory(storage::FileSystem& files, const Options& options);

}  // namespace kvorum::server
