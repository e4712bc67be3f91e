// Escapes user-supplied names into valid UTF-8. Any thread.
#pragma once

#include <string>
#include <string_view>

namespace kvorum::server {

// Control characters and bytes that are not UTF-8 become \xNN, and a backslash is doubled. So two
// names never become one, which would be a duplicate series to Prometheus.
[[nodiscard]] std::string readable_name(std::string_view bytes);

}  // namespace kvorum::server
