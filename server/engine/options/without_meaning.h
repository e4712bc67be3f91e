// The directives of Redis and Valkey that have no meaning here. Pure, any thread.
#pragma once

#include <span>
#include <string_view>

namespace kvorum::server {

// They tune what kvorum does not have, or choose where kvorum has one way, and that a safe one.
[[nodiscard]] std::span<const std::string_view> directives_without_meaning();

}  // namespace kvorum::server
