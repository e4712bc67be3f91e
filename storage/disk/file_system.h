// The seam between storage and the disk. Two implementations: real files (posix_file_system.h) and
// the tests' simulated disk, which loses and tears writes (tests/support/simulated_disk.h).
// A File may be used by one thread at a time, a FileSystem by any.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace kvorum::storage {

// Error codes: kNotFound, kAlreadyExists, kPermissionDenied, kResourceExhausted (ENOSPC, EDQUOT:
// the one a caller can recover from), kUnavailable (lock held by another process), kDataLoss (EIO),
// kInternal (anything else). The message names the path and the system's reason.
class File {
 public:
  virtual ~File() = default;
  // Writes all pieces in order starting at `offset`, extending the file as needed. After an error
  // any part of the range may have been written.
  virtual absl::Status write_at(uint64_t offset, std::span<const std::string_view> pieces) = 0;
  // Reads up to `size` bytes; fewer only at the end of the file.
  virtual absl::StatusOr<size_t> read_at(uint64_t offset, char* buffer, size_t size) const = 0;
  // fdatasync: everything written before is durable when it returns OK. After an error nobody knows
  // what reached the disk, and a second sync may wrongly succeed: never retry it. One thread may
  // sync while another writes.
  virtual absl::Status sync() = 0;
  // Lets writes bypass the page cache, which suits those that are synced at once and not read soon.
  // Such a write may overwrite the rest of its last 4 KiB page with zeros.
  virtual void allow_direct_writes(bool /*allowed*/) {}
  // Begins to write these bytes to the disk, so that the next sync() has less to do. Promises
  // nothing; an error is reported by that sync().
  virtual void write_back(uint64_t /*offset*/, uint64_t /*size*/) {}
  virtual absl::Status truncate(uint64_t size) = 0;
  // Makes the file at least `size` long and reserves its blocks, so that later writes there do not
  // find the disk full. After an error it may have become longer.
  virtual absl::Status allocate(uint64_t size) = 0;
  virtual absl::StatusOr<uint64_t> size() const = 0;
  // Drops these bytes from the page cache: the next read returns what is on the disk. After a
  // failed sync the kernel may keep pages that were never written and call them clean. `size` 0: up
  // to the end.
  virtual void forget_cached(uint64_t /*offset*/, uint64_t /*size*/) {}
};

enum class OpenMode : uint8_t { kRead, kReadWrite, kCreate /* fails if it exists */ };

// Held until destroyed.
class FileLock {
 public:
  virtual ~FileLock() = default;
};

// The unit in which a file's bytes are written to the medium. A power cut may destroy all of a unit
// that is being written.
struct SectorSize {
  uint64_t bytes = 0;  // a power of two, at least 512
  std::string source;  // where the number comes from, for the log
};

// Equal for all paths of one file.
struct FileId {
  uint64_t device = 0;  // its files share their free space
  uint64_t inode = 0;
  bool operator==(const FileId&) const = default;
};

class FileSystem {
 public:
  virtual ~FileSystem() = default;
  virtual absl::StatusOr<std::unique_ptr<File>> open(const std::string& path, OpenMode mode) = 0;
  virtual absl::Status create_directory(const std::string& path) = 0;  // parents too; OK if present
  virtual absl::StatusOr<std::vector<std::string>> list(
      const std::string& directory) = 0;  // sorted names
  // Durable only after sync_directory on the parent.
  virtual absl::Status rename(const std::string& from, const std::string& to) = 0;
  virtual absl::Status remove(const std::string& path) = 0;            // a file
  virtual absl::Status remove_directory(const std::string& path) = 0;  // fails unless it is empty
  virtual absl::Status sync_directory(const std::string& path) = 0;
  // Identifies this file: a copy has another birthmark, but writing, renaming or moving the file
  // keeps it. Empty: the file system cannot tell.
  virtual absl::StatusOr<std::string> birthmark(const std::string& path) = 0;
  // Differs after the file's contents, owner or times were changed. Empty: not known.
  virtual std::string change_time(const std::string& path) = 0;
  // The Unix times at which the file was created, last written, and last changed in any way, in ms.
  // 0: not known.
  struct Times {
    uint64_t created_ms = 0, written_ms = 0, changed_ms = 0;
  };
  virtual Times times_of(const std::string& /*path*/) { return {}; }
  // Prepares an empty file for surely_not_overwritten(), if the file system can do that.
  virtual void watch_for_overwrite(const std::string& path) = 0;
  // True if no copy has been put over the file since then. A new owner, mode or time is no copy.
  virtual bool surely_not_overwritten(const std::string& path) = 0;
  // Differs after the file system of `path` was unmounted and mounted again, as far as the kernel
  // tells. A new container or bind mount keeps it.
  virtual std::string mount_id(const std::string& path) = 0;
  // Free bytes on the file system of `directory`. A quota may allow less.
  virtual absl::StatusOr<uint64_t> free_bytes(const std::string& directory) = 0;
  // Of the existing file `path`. A safe guess where the device does not tell.
  virtual SectorSize sector_size(const std::string& path) = 0;
  // Of a file or directory, after following links.
  virtual absl::StatusOr<FileId> id_of(const std::string& path) = 0;
  // Exclusive lock, kUnavailable if another process (or another holder here) has it.
  virtual absl::StatusOr<std::unique_ptr<FileLock>> lock(const std::string& path) = 0;
};

// Opens a new, empty file, after removing one of that name that an earlier start may have left.
[[nodiscard]] absl::StatusOr<std::unique_ptr<File>> create_anew(FileSystem& files,
                                                                const std::string& path);

}  // namespace kvorum::storage
