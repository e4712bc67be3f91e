// A change of the data as programs outside get it: one command of Redis that makes it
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
  std::optional<uint8_t> database = {};
  // nullopt: all keys.
  std::optional<std::string_view> key = {};
  std::string_view event = {};
  // Empty: the log does not have the key's new value, or the reader may not see where it is from.
  std::span<const std::string_view> command = {};
};

// Who gets the changes, and which.
class ChangeSink {
 public:
  // Valid only during the call.
  virtual void add(const Change& change) = 0;
  [[nodiscard]] virtual bool wants(uint8_t /*database*/, std::string_view /*key*/) const {
    return true;
  }
  [[nodiscard]] virtual bool wants_functions() const { return false; }
  // The commands go to a Redis or Valkey as they are, so scripts take the place of those that it
  // may lack (server_scripts.h).
  [[nodiscard]] virtual bool is_server() const { return false; }

 protected:
  ~ChangeSink() = default;
};

}  // namespace kvorum::storage
