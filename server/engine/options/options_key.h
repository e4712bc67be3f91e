// Where the cluster's options are stored. Part of the formats on disk.
#pragma once

#include <string_view>

namespace kvorum::server {

// A string in the system database: a line "name value" for each option.
inline constexpr std::string_view kOptionsKey = "options";

}  // namespace kvorum::server
