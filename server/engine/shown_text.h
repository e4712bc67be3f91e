// Bytes of a file or of another server, for a report or an error. Pure.
#pragma once

#include <string>
#include <string_view>

namespace kvorum::server {

// Cut if they are many, and with control bytes escaped.
[[nodiscard]] std::string shown_text(std::string_view bytes);

}  // namespace kvorum::server
