// The directives of Redis and Valkey that stop the start. Pure functions, any thread.
#pragma once

#include <string_view>

#include "server/shell/config/directive.h"

namespace kvorum::server {

// Of these, and of those without meaning (options/without_meaning.h).
[[nodiscard]] bool takes_several_values(std::string_view name);

struct Unsupported {
  std::string_view reason;
  bool is_off = false;  // this value asks for nothing: `rdma-port 0`
};
// The reason is empty unless the directive asks for something that kvorum does not do, and without
// which data or access would not be what the file says.
[[nodiscard]] Unsupported find_unsupported(const Directive& directive);

}  // namespace kvorum::server
