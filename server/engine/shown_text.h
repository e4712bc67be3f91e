// Makes bytes from a file or another server printable in a report or an error. Pure.
#pragma once

#include <string>
#include <string_view>

namespace kvorum::server {

// Truncates long input and escapes control bytes.
[[nodiscard]] std::string shown_text(std::string_view bytes);

}  // namespace kvorum::server
