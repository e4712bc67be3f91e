// The first line of a script ("#!lua flags=no-writes") or of a library ("#!lua name=mine"). The
// messages of errors are whole replies. Pure functions, any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace kvorum::server {

// In the order of their bits. Only those with a method below have an effect.
inline constexpr std::string_view kScriptFlagNames[] = {"no-writes", "allow-oom", "allow-stale",
                                                        "no-cluster", "allow-cross-slot-keys"};

struct ScriptFlags {
  bool declared = false;  // false: a script without a shebang, which may or may not write
  uint8_t bits = 0;

  bool no_writes() const { return (bits & 1) != 0; }
  bool allow_oom() const { return (bits & 2) != 0; }
  bool no_cluster() const { return (bits & 8) != 0; }
  // False if there is no such flag.
  [[nodiscard]] bool add(std::string_view name);
};

absl::StatusOr<ScriptFlags> flags_of_script(std::string_view body);
absl::StatusOr<std::string> name_of_library(std::string_view code);
// Keeps the newline, so that line numbers in errors stay right.
[[nodiscard]] std::string_view without_shebang(std::string_view code);

// For libraries and functions.
[[nodiscard]] bool is_function_name(std::string_view name);
inline constexpr std::string_view kBadFunctionName =
    "ERR Library names can only contain letters, numbers, or underscores(_) and must be at least "
    "one character long";

}  // namespace kvorum::server
