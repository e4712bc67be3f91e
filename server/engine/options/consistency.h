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

// "linearizable", "session" or "prefix", in lower case.
[[nodiscard]] constexpr std::optional<Consistency> parse_consistency(std::string_view text) {
  if (text == "linearizable") return Consistency::kLinearizable;
  if (text == "session") return Consistency::kSession;
  if (text == "prefix") return Consistency::kPrefix;
  return std::nullopt;
}

[[nodiscard]] constexpr std::string_view text_of(Consistency level) {
  switch (level) {
    case Consistency::kLinearizable:
      return "linearizable";
    case Consistency::kSession:
      return "session";
    case Consistency::kPrefix:
      break;
  }
  return "prefix";
}

}  // namespace kvorum::server
