// A data change for external consumers, expressed as one Redis command that reproduces it
// (docs/develop/changes.md). A view, any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

namespace kvorum::storage {

// Redis has no commands for these two.
// LSPLICE key rank count [element ...]: the elements take the place of `count` from `rank` on.
inline constexpr std::string_view kListSpliceCommand = "LSPLICE";
// TRUNCATE key length: the string is cut there, or filled with zeros up to there.
inline constexpr std::string_view kTruncateCommand = "TRUNCATE";

struct Change {
  // nullopt: all databases, or the functions.
  std::optional<int> database = {};
  // nullopt: all keys.
  std::optional<std::string_view> key = {};
  std::string_view event = {};
  // Empty if the log lacks the key's new value, or the value comes from a key that is filtered out.
  std::span<const std::string_view> command = {};
  // True if the command is empty only because the sink does not want the key that had the value.
  bool source_is_filtered = false;
};

// Receives changes, and chooses which keys it wants.
class ChangeSink {
 public:
  // `change` is valid only during the call.
  virtual void add(const Change& change) = 0;
  [[nodiscard]] virtual bool wants(int /*database*/, std::string_view /*key*/) const {
    return true;
  }
  [[nodiscard]] virtual bool wants_functions() const { return false; }
  // True if a Redis or Valkey server executes the commands. Lua scripts then replace the commands
  // that it may lack (server_scripts.h).
  [[nodiscard]] virtual bool is_server() const { return false; }

 protected:
  ~ChangeSink() = default;
};

}  // namespace kvorum::storage
