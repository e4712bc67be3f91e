// An archive at a remote of rclone.
// docs/internals/archive-format.md says what is assumed of it.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "storage/archive/location.h"
#include "storage/archive/store.h"
#include "storage/disk/file_system.h"

namespace kvorum::storage {

// A call may be without progress for `call_ms`, plus the time at these rates for the objects that
// rclone looks up first, and for the bytes that it buffers.
struct RcloneOptions {
  std::string program = "rclone";
  uint64_t call_ms = 60'000;
  uint64_t object_ms = 1000;
  uint64_t bytes_per_ms = 100;
  // A folder's listing comes all at once. rclone itself gives up on a connection that is silent for
  // 30 s.
  uint64_t listing_ms = 600'000;
  // After retry_reads(): how long calls are repeated without progress, and the first pause.
  uint64_t retry_ms = 900'000, pause_ms = 1000;
};

// `files` are the real ones, and outlive the result. REQUIRES: location.remote.
[[nodiscard]] std::unique_ptr<ArchiveStore> make_rclone_store(FileSystem& files,
                                                              ArchiveLocation location,
                                                              RcloneOptions options = {});

}  // namespace kvorum::storage
