// The files that a configuration is read from and written to. All calls block. One thread at a
// time.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace kvorum::server {

// The size limit of a configuration together with its included files.
inline constexpr size_t kMaxConfigBytes = size_t{4} << 20;

// File access for reading a configuration. An error has only the reason, not the path.
class ConfigFiles {
 public:
  virtual ~ConfigFiles() = default;

  // kNotFound if there is no such file. More than kMaxConfigBytes are an error.
  [[nodiscard]] virtual absl::StatusOr<std::string> read(const std::string& path) const = 0;
  [[nodiscard]] virtual absl::StatusOr<std::string> read_standard_input() const = 0;
  // The paths that match a glob pattern, sorted. A relative pattern starts at `directory`.
  [[nodiscard]] virtual absl::StatusOr<std::vector<std::string>> match(
      const std::string& directory, const std::string& pattern) const = 0;
  // The absolute path of a directory that exists.
  [[nodiscard]] virtual absl::StatusOr<std::string> find_directory(
      const std::string& path) const = 0;
};

// Resolves relative paths against the working directory at the time of construction.
class SystemConfigFiles : public ConfigFiles {
 public:
  SystemConfigFiles();

  absl::StatusOr<std::string> read(const std::string& path) const override;
  absl::StatusOr<std::string> read_standard_input() const override;
  absl::StatusOr<std::vector<std::string>> match(const std::string& directory,
                                                 const std::string& pattern) const override;
  absl::StatusOr<std::string> find_directory(const std::string& path) const override;

 private:
  std::string start_;
  // Standard input and pipes can be read only once. By path; empty: standard input.
  mutable std::map<std::string, absl::StatusOr<std::string>> piped_;
};

// Joins `directory` and `path`. Returns `path` itself if it is absolute or `directory` is empty.
[[nodiscard]] std::string path_below(std::string_view directory, std::string_view path);

// Replaces the file atomically and durably. Keeps its mode, and its owner if this process may set
// that. A new file can be read only by its owner.
[[nodiscard]] absl::Status replace_config_file(const std::string& path, std::string_view text);

}  // namespace kvorum::server
