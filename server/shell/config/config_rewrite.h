// CONFIG REWRITE: writes the options in force into a file that people edit by hand, except those
// that are for one run. One thread at a time.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "server/engine/options/command_names.h"
#include "server/engine/options/options.h"
#include "server/shell/config/config_files.h"

namespace kvorum::server {

enum class ConfigSyntax : uint8_t { kToml, kRedis };

// The TOML text with the options in force: values that differ are replaced in place, missing ones
// are added to their section, and everything else stays, comments too. An error if `text` is no
// configuration, or has a form in which that cannot be done.
[[nodiscard]] absl::StatusOr<std::string> rewrite_config(std::string_view text,
                                                         const std::string& name,
                                                         const OptionTable& options);
// Rewrites the file in its own syntax. On an error it stays as it is. Symbolic links in `path` are
// followed at each call, and kept. `renamed`: what its rename-command lines said at the start.
[[nodiscard]] absl::Status rewrite_config_file(const std::string& path, ConfigSyntax syntax,
                                               const OptionTable& options,
                                               const CommandNames& renamed,
                                               const ConfigFiles& files);

}  // namespace kvorum::server
