// CONFIG REWRITE of a file in Redis's syntax. One thread at a time.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "server/engine/options/command_names.h"
#include "server/engine/options/options.h"
#include "server/shell/config/config_files.h"

namespace kvorum::server {

// Returns `text` updated to the current options: replaces lines whose value differs, appends
// missing ones, and keeps the rest. Included files are read but never changed. Fails if the result
// would not start a server with these options and with `renamed`, the command renames that the file
// had at startup. Renames from flags are not written: the next start with the same flags would
// rename a command twice, and fail.
[[nodiscard]] absl::StatusOr<std::string> rewrite_redis_config(std::string_view text,
                                                               const std::string& name,
                                                               const OptionTable& options,
                                                               const CommandNames& renamed,
                                                               const ConfigFiles& files);

}  // namespace kvorum::server
