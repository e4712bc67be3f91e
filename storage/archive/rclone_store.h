// An archive at a remote of rclone. Each call runs that program once.
// docs/internals/archive-format.md says what is assumed of it.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "storage/archive/location.h"
#include "storage/archive/store.h"
#include "storage/disk/file_system.h"

namespace kvorum::storage {

// A call may take `call_ms`, plus the time for its objects and bytes at these rates.
struct RcloneOptions {
  std::string program = "rclone";
  uint64_t call_ms = 60'000;
  uint64_t object_ms = 1000;
  uint64_t bytes_per_ms = 100;
  // For listings and downloads, whose size is not known here. rclone itself gives up on a
  // connection that is silent for 30 s.
  uint64_t listing_ms = 600'000;
  uint64_t download_ms = 86'400'000;
};

// `files` are the real ones, and outlive the result. REQUIRES: location.remote.
[[nodiscard]] std::unique_ptr<ArchiveStore> make_rclone_store(FileSystem& files,
                                                              ArchiveLocation location,
                                                              RcloneOptions options = {});

}  // namespace kvorum::storage
