// A data directory while an import makes it, or a server's restore from an archive. It may be
// Redis's own directory, whose files stay as they are. The file `importing` is there from the first
// step to the last: after a crash it shows that a snapshot without an identity is only a leftover,
// and keeps a server from starting empty. Blocks on the disk; one thread.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "storage/disk/file_system.h"
#include "storage/log/identity.h"

namespace kvorum::storage {

// An object of an archive (storage/archive/object_name.h), perhaps with a temporary suffix.
[[nodiscard]] bool is_download(std::string_view name);

class ImportDirectory {
 public:
  // `files` outlives this. `first_start`: a server imports, not kvorum-wal. It also takes over the
  // directory of a node that has never been a member of a cluster.
  ImportDirectory(FileSystem& files, const std::string& path, bool first_start);

  // Creates and locks the directory, and cleans up after an interrupted import. `shared`: other
  // programs' files are allowed. kAlreadyExists: the directory is in use, or not empty.
  // kUnavailable: another process holds the lock. kFailedPrecondition: a first start has found an
  // interrupted import of kvorum-wal, which may have had another source.
  [[nodiscard]] absl::Status begin(bool shared);
  // Call it when the snapshot is there, durably. See finish_restored_directory.
  [[nodiscard]] absl::Status finish(const Identity& identity);
  // Removes what this import has created. Call it after any error, including one of begin().
  [[nodiscard]] absl::Status discard();

 private:
  absl::Status check_unused(bool shared) const;
  absl::Status check_mark_is_own() const;
  absl::Status make_mark() const;
  bool takes_over_identity() const;
  absl::Status remove_identity() const;
  absl::Status remove_leftovers() const;

  FileSystem& files_;
  const std::string path_;
  const bool first_start_;
  std::unique_ptr<FileLock> lock_;  // set: the directory is this import's
};

}  // namespace kvorum::storage
