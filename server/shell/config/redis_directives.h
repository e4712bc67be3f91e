// The directives of Redis and Valkey that need special treatment. Pure functions, any thread.
#pragma once

#include <string_view>

#include "server/shell/config/directive.h"

namespace kvorum::server {

// Released builds ignored this option, whatever its value. So a bad value must not stop the start.
[[nodiscard]] bool was_ignored_by_releases(std::string_view name);

// True if the directive takes several words, though its type is not a list.
[[nodiscard]] bool takes_several_values(std::string_view name);

struct Unsupported {
  std::string_view reason;
  bool is_off = false;  // this value asks for nothing: `rdma-port 0`
};
// The reason is empty unless the directive asks for something that kvorum does not do, and without
// which data or access would not be what the file says.
[[nodiscard]] Unsupported find_unsupported(const Directive& directive);

}  // namespace kvorum::server
