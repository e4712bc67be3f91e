// The option option-dir: a directory in which each file is named after an option and holds its
// value. Kubernetes, Docker and systemd hand over secrets in that form. Any thread; blocks.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "server/engine/option_changes.h"
#include "server/engine/options/options.h"
#include "server/shell/config/config_files.h"

namespace kvorum::server {

// The values by the options' own names, as OptionTable::get() has them. An error names the file
// that is unreadable, is no option or has a bad value, and never shows a secret.
[[nodiscard]] absl::StatusOr<OptionValues> read_option_dir(const ConfigFiles& files,
                                                           const std::string& directory);

// Sets the options of the directory, if there is one. They override the file and the flags.
[[nodiscard]] absl::Status apply_option_dir(const ConfigFiles& files, OptionTable& options);

}  // namespace kvorum::server
