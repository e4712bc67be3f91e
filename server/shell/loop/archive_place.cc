#include "server/shell/loop/archive_place.h"

#include <filesystem>
#include <string>
#include <system_error>

#include "base/text.h"
#include "storage/archive/location.h"

namespace kvorum::server {

absl::Status check_archive_is_outside(const Options& options) {
  namespace fs = std::filesystem;
  const auto location = storage::parse_archive_location(options.archive);
  if (!location.ok() || location->remote) return absl::OkStatus();
  const auto resolve = [](const std::string& path) {
    std::error_code error;
    const fs::path absolute = fs::absolute(path, error);
    const fs::path resolved = fs::weakly_canonical(absolute, error);
    return ((error ? absolute.lexically_normal() : resolved) / "").string();
  };
  if (!resolve(location->text).starts_with(resolve(options.data_dir))) return absl::OkStatus();
  return absl::InvalidArgumentError(
      base::concat("the archive ", location->shown, " is inside the data directory ",
                   options.data_dir, ", and would be lost with it: choose a place outside"));
}

}  // namespace kvorum::server
