// What kvorum-wal prints about its commands. Pure.
#pragma once

#include <string>
#include <string_view>

namespace kvorum::tools {

[[nodiscard]] bool is_command(std::string_view word);
// Only the lines that show how each command is called.
[[nodiscard]] std::string usage_text();
// The help for `command`, or for all commands if it is unknown. packaging/man/from_help.cmake turns
// the latter into the manual page, and relies on its indentation.
[[nodiscard]] std::string help_text(std::string_view command);

}  // namespace kvorum::tools
