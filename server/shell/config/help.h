// What kvorum-server prints for --help and --version. Pure.
#pragma once

#include <string>
#include <string_view>

namespace kvorum::server {

// packaging/man/from_help.cmake turns this text into the man page, and relies on its indentation.
[[nodiscard]] std::string help_text();
// One line, without a newline.
[[nodiscard]] std::string version_text(std::string_view commit);

}  // namespace kvorum::server
