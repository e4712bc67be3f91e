// The files of the folder page/, which the build puts into the program (embed_page.cmake).
#pragma once

#include <string_view>

namespace kvorum::server {

// Empty if there is no file of this name.
[[nodiscard]] std::string_view page_file(std::string_view name);

}  // namespace kvorum::server
