// CONFIG REWRITE: writes the options in force into a file that people edit by hand. One thread at a
// time.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "server/engine/options/options.h"

namespace kvorum::server {

// The text with the options in force: values that differ are replaced in place, missing ones are
// added to their section, and everything else stays, comments too. An error if `text` is no
// configuration, or has a form in which that cannot be done.
[[nodiscard]] absl::StatusOr<std::string> rewrite_config(std::string_view text,
                                                         const std::string& name,
                                                         const OptionTable& options);
// Rewrites the file: writes and syncs a temporary one, then renames it.
[[nodiscard]] absl::Status rewrite_config_file(const std::string& path, const OptionTable& options);

}  // namespace kvorum::server
