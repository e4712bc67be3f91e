// Tells a directory from a remote of rclone. Pure, any thread.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace kvorum::storage {

struct ArchiveLocation {
  bool remote = false;
  std::string text;   // as given; may have credentials
  std::string shown;  // without them
};

// A remote is `name:path`, `name,option=value:path` or `:backend,option=value:path`. All else is a
// directory, so write ./a:b for one with a colon. kInvalidArgument does not repeat the text.
[[nodiscard]] absl::StatusOr<ArchiveLocation> parse_archive_location(std::string_view text);

// The same remote without its path. REQUIRES: location.remote.
[[nodiscard]] ArchiveLocation root_of_remote(const ArchiveLocation& location);

// "name,key=secret:path" gives "name,...".
[[nodiscard]] std::string hide_after_name(std::string_view text);

}  // namespace kvorum::storage
