// Where the process' log lines go: standard output, or a file that may rotate. One thread at a
// time.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"

namespace kvorum::server {

class LogFile {
 public:
  struct Settings {
    std::string path;           // empty: standard output
    uint64_t rotate_bytes = 0;  // starts a new file after so many; 0: never
    int64_t rotated_files = 0;  // how many are kept; node.1.log is the newest of node.log
  };

  explicit LogFile(Settings settings) : settings_(std::move(settings)) {}
  ~LogFile();
  LogFile(const LogFile&) = delete;
  LogFile& operator=(const LogFile&) = delete;

  // Opens the file by its name; again, when somebody has moved it away. If that fails, the old file
  // stays open.
  absl::Status open();
  // Writes as many of the first bytes as the system takes; returns how many, or -1 with errno. May
  // block while nobody reads. Opens the file again first if it was moved away.
  ssize_t write(std::string_view bytes);

 private:
  [[nodiscard]] bool moved_away() const;
  std::string rotated_name(int64_t number) const;
  void rotate();

  const Settings settings_;
  int descriptor_ = -1;
  uint64_t size_ = 0;
};

}  // namespace kvorum::server
