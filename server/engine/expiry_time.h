// The time that the expiry of SET, GETEX and the like stands for. Pure.
#pragma once

#include <cstdint>
#include <optional>

#include "server/engine/arguments.h"

namespace kvorum::server {

// nullopt: it is not positive, or not below 2^63 ms. REQUIRES: form != kNone.
[[nodiscard]] inline std::optional<int64_t> expiry_time(int64_t value, ExpiryForm form,
                                                        int64_t now_ms) {
  const bool seconds = form == ExpiryForm::kSeconds || form == ExpiryForm::kUnixSeconds;
  const bool from_now = form == ExpiryForm::kSeconds || form == ExpiryForm::kMilliseconds;
  const int64_t scale = seconds ? kMillisecondsPerSecond : 1;
  const int64_t base = from_now ? now_ms : 0;
  if (value <= 0 || value > INT64_MAX / scale || value * scale > INT64_MAX - base)
    return std::nullopt;
  return value * scale + base;
}

}  // namespace kvorum::server
