// The token that XADD IDMPAUTO gives an entry. Pure, any thread.
#pragma once

#include <span>
#include <string>
#include <string_view>

namespace kvorum::storage {

// An order-independent hash of the field-value pairs. Identical to Redis's, so that an imported
// stream detects duplicates of entries that were sent to Redis.
[[nodiscard]] std::string token_of_fields(std::span<const std::string_view> words);

}  // namespace kvorum::storage
