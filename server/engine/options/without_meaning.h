// The directives of Redis and Valkey that have no meaning here. Pure, any thread.
#pragma once

#include <span>
#include <string_view>

namespace kvorum::server {

// These directives tune features that kvorum lacks, or behaviour that is fixed at a safe choice.
[[nodiscard]] std::span<const std::string_view> directives_without_meaning();

}  // namespace kvorum::server
