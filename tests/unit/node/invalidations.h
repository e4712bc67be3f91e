// The messages of client-side caching, as a RESP3 client gets them.
#pragma once

#include <initializer_list>
#include <string>
#include <string_view>

#include "resp/request.h"

namespace kvorum::server {

inline constexpr std::string_view kInvalidateAll = ">2\r\n$10\r\ninvalidate\r\n_\r\n";

inline std::string invalidation_of(std::initializer_list<std::string_view> keys) {
  return ">2\r\n$10\r\ninvalidate\r\n" + resp::encode_request(keys);
}

}  // namespace kvorum::server
