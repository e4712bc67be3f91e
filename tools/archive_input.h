// Recognises an archive among the tool's inputs, and opens it. Blocks on the disk; one thread.
#pragma once

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "storage/archive/object_fetcher.h"
#include "storage/archive/store.h"
#include "storage/disk/file_system.h"

namespace kvorum::tools {

class ArchiveInput {
 public:
  // Null: `path` is no archive. What exists on this machine is never taken for a remote, so a
  // backup may have a time with colons in its name.
  [[nodiscard]] static absl::StatusOr<std::unique_ptr<ArchiveInput>> open(
      storage::FileSystem& files, const std::string& path);
  ~ArchiveInput();
  ArchiveInput(const ArchiveInput&) = delete;
  ArchiveInput& operator=(const ArchiveInput&) = delete;

  [[nodiscard]] storage::ArchiveStore& store() { return *store_; }
  // For a remote it makes a directory for downloads in TMPDIR, which lasts as long as this. A
  // signal that ends the process removes it too.
  [[nodiscard]] absl::StatusOr<storage::ArchiveAccess> access();

 private:
  ArchiveInput(storage::FileSystem& files, std::unique_ptr<storage::ArchiveStore> store)
      : files_(files), store_(std::move(store)) {}

  storage::FileSystem& files_;
  const std::unique_ptr<storage::ArchiveStore> store_;
  std::string scratch_;
};

}  // namespace kvorum::tools
