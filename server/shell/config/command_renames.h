// The directive rename-command. Pure function, any thread.
#pragma once

#include <string_view>

#include "absl/status/status.h"
#include "server/engine/options/command_names.h"

namespace kvorum::server {

// Renames the command currently called `from`, or disables it if `to` is empty. On an error nothing
// changes. kUnimplemented: `from` is a Redis command that kvorum does not have.
[[nodiscard]] absl::Status rename_command(std::string_view from, std::string_view to,
                                          CommandNames& names);

}  // namespace kvorum::server
