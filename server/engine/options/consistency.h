// What the reads of a connection promise; docs/concepts/consistency.md says it for users. Plain
// values.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace kvorum::server {

enum class Consistency : uint8_t {
  kLinearizable,  // sees all writes that any node had answered before the read was sent
  kSession,       // sees the connection's own writes, and nothing older than it saw before
  kPrefix,        // sees what the node has applied, which may be old
};

[[nodiscard]] constexpr std::string_view text_of(Consistency level) {
  constexpr std::string_view kNames[] = {"linearizable", "session", "prefix"};
  return kNames[static_cast<uint8_t>(level)];
}

// Takes only lower case.
[[nodiscard]] constexpr std::optional<Consistency> parse_consistency(std::string_view text) {
  using enum Consistency;
  for (const Consistency level : {kLinearizable, kSession, kPrefix}) {
    if (text == text_of(level)) return level;
  }
  return std::nullopt;
}

}  // namespace kvorum::server
