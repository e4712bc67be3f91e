// Fetches the objects of a list, in order and in batches: a remote needs few processes
// for them, and little temporary space. Blocks; one thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "base/progress.h"
#include "storage/archive/catalog.h"
#include "storage/archive/store.h"
#include "storage/disk/file_system.h"

namespace kvorum::storage {

// What it takes to read an archive.
struct ArchiveAccess {
  ArchiveStore& store;
  FileSystem& files;
  // An existing directory for downloads. It gets one snapshot, or kFetchBatchBytes of log.
  std::string scratch;

  // An object's path for messages.
  [[nodiscard]] std::string shown(const ArchiveObject& object) const;
  // `status`, with that path in place of the one of the object's download.
  [[nodiscard]] absl::Status with_object_path(const ArchiveObject& object, const std::string& path,
                                              const absl::Status& status) const;
  // Removes the chosen downloads from `scratch`, also unfinished ones. `chosen` gets an object's
  // name.
  void remove_downloads(absl::FunctionRef<bool(std::string_view)> chosen) const;
};

inline constexpr uint64_t kFetchBatchBytes = 256 << 20;
inline constexpr size_t kFetchBatchObjects = 2000;

class ObjectFetcher {
 public:
  // `progress` is told the bytes of the objects passed, and of those that are arriving.
  ObjectFetcher(const ArchiveAccess& access, ObjectList objects, base::Progress& progress)
      : access_(access), objects_(std::move(objects)), progress_(progress) {}
  ~ObjectFetcher() { drop_batch(); }
  ObjectFetcher(const ObjectFetcher&) = delete;
  ObjectFetcher& operator=(const ObjectFetcher&) = delete;

  // The path of the list's next object, valid until the next call. kDataLoss: it has vanished or
  // cannot be decrypted; the call after that gives the object after it. kFailedPrecondition: this
  // build is too old for it. REQUIRES: there is one, and it is no run.
  [[nodiscard]] absl::StatusOr<std::string> next();
  // In place of next(), for a run, whose objects the caller fetches.
  void skip_run() {
    drop_batch();
    passed_bytes_ += objects_[next_++]->bytes;
  }
  // For the bar: so much of that object is read.
  void reach(uint64_t bytes) {
    progress_.reach(passed_bytes_ - objects_[next_ - 1]->bytes + bytes);
  }

 private:
  // kDataLoss: the next object itself is damaged.
  absl::Status fetch_sound_batch();
  absl::Status fetch_batch(size_t most_objects);
  void drop_batch();

  const ArchiveAccess& access_;
  const ObjectList objects_;
  base::Progress& progress_;
  size_t next_ = 0;
  size_t batch_end_ = 0;
  size_t suspect_end_ = 0;  // of the last batch that had a damaged object
  uint64_t passed_bytes_ = 0;
  std::vector<std::string> batch_;
  std::string directory_;  // of the batch
};

[[nodiscard]] uint64_t total_bytes(const ObjectList& objects);

}  // namespace kvorum::storage
