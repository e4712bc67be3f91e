// The directives of Redis and Valkey that need special treatment. Pure functions, any thread.
#pragma once

#include <string_view>

#include "server/shell/config/directive.h"

namespace kvorum::server {

// True if earlier releases ignored this option, so that a bad value must not prevent startup.
[[nodiscard]] bool was_ignored_by_releases(std::string_view name);

// True if the directive takes several words, though its type is not a list.
[[nodiscard]] bool takes_several_values(std::string_view name);

struct Unsupported {
  std::string_view reason;
  bool is_off = false;  // the value disables the feature: `rdma-port 0`
};
// Returns a reason if kvorum lacks the directive's feature, and ignoring the directive would affect
// data or access. Otherwise the reason is empty.
[[nodiscard]] Unsupported find_unsupported(const Directive& directive);

}  // namespace kvorum::server
