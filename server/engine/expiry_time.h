// Converts the expiry argument of SET, GETEX and the like to Unix milliseconds. Pure.
#pragma once

#include <cstdint>
#include <optional>

#include "server/engine/arguments.h"

namespace kvorum::server {

// nullopt: `value` is not positive, or the result overflows. REQUIRES: form != kNone.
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
