// Reads the TOML file of options. One thread at a time.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "server/engine/options/options.h"

namespace kvorum::server {

// Sets every option of the file. On an error the message names file, line and what was meant:
// "node.toml:3: unknown key 'prot' in [node]; did you mean 'port'?"
// `name` stands for the file in messages.
[[nodiscard]] absl::Status read_config(std::string_view text, const std::string& name,
                                       OptionTable& options);

}  // namespace kvorum::server
