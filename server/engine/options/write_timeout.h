// How long a command may wait for its write quorum, or for the leader's answer. Pure.
#pragma once

#include <cstddef>
#include <cstdint>

#include "server/engine/options/options.h"

namespace kvorum::server {

// `bytes_before` have to be sent and written first, for which 16 MB/s are assumed.
[[nodiscard]] inline int64_t write_timeout_us(const Options& options, size_t bytes_before) {
  constexpr size_t kBytesPerUs = 16;
  return options.write_timeout_ms * int64_t{1000} +
         static_cast<int64_t>(bytes_before / kBytesPerUs);
}

}  // namespace kvorum::server
