// What COMMANDLOG measures of a command. Pure.
#pragma once

#include <cstddef>
#include <cstdint>

#include "resp/parser.h"

namespace kvorum::server {

// Each measure has its own log.
enum class Measure : uint8_t { kMicroseconds, kRequestBytes, kReplyBytes };
inline constexpr size_t kMeasures = 3;

// A threshold of -1 is never reached.
constexpr bool reaches_threshold(uint64_t value, int64_t threshold) {
  return value >= static_cast<uint64_t>(threshold);
}

// An upper bound of request_bytes() that is cheap enough to compute for every command.
inline uint64_t request_bytes_at_most(resp::Arguments arguments) {
  constexpr uint64_t kLongestFraming = 16;
  uint64_t bytes = kLongestFraming * (arguments.size() + 1);
  for (const auto argument : arguments) bytes += argument.size();
  return bytes;
}

// The size of the command as a RESP array of bulk strings.
inline uint64_t request_bytes(resp::Arguments arguments) {
  const auto header_bytes = [](size_t number) {
    uint64_t bytes = 4;  // "$0\r\n"
    for (; number >= 10; number /= 10) ++bytes;
    return bytes;
  };
  uint64_t bytes = header_bytes(arguments.size());
  for (const auto argument : arguments)
    bytes += header_bytes(argument.size()) + argument.size() + 2;
  return bytes;
}

}  // namespace kvorum::server
