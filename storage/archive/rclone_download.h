// Downloads objects of one folder through rclone, and keeps what has arrived from one attempt to
// the next. Blocks; one thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "storage/archive/rclone_calls.h"
#include "storage/disk/file_system.h"

namespace kvorum::storage {

// True if `name` is that of an object, and says this size.
[[nodiscard]] bool is_whole_object(std::string_view name, uint64_t bytes);

class RcloneDownload {
 public:
  // The arguments are those of ArchiveStore::fetch(). `calls`, `files` and `reach` outlive this.
  RcloneDownload(RcloneCalls& calls, FileSystem& files, std::string folder,
                 std::span<const std::string> names, std::string scratch, ArchiveStore::Reach reach)
      : calls_(calls),
        files_(files),
        folder_(std::move(folder)),
        scratch_(std::move(scratch)),
        wanted_(names.begin(), names.end()),
        reach_(reach),
        most_at_once_(names.size()) {}

  // Call once, before the first attempt.
  [[nodiscard]] absl::Status prepare();
  // Asks for each object that has not arrived. One that rclone does not find stays in wanted().
  [[nodiscard]] absl::Status attempt();
  [[nodiscard]] const std::vector<std::string>& wanted() const { return wanted_; }
  // That have arrived, and are kept.
  [[nodiscard]] uint64_t bytes() const { return bytes_; }

 private:
  absl::Status download_one();
  absl::Status download_many(std::span<const std::string> names);
  size_t take_arrived();
  absl::Status explain_early_end();

  RcloneCalls& calls_;
  FileSystem& files_;
  const std::string folder_, scratch_;
  std::vector<std::string> wanted_;
  const ArchiveStore::Reach reach_;
  size_t most_at_once_;
  std::unique_ptr<File> file_;  // for a single object
  uint64_t bytes_ = 0;
};

}  // namespace kvorum::storage
