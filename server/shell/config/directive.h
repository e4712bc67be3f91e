// The syntax of redis.conf: on each line a name and its values. Pure functions, any thread.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"

namespace kvorum::server {

inline constexpr size_t kMaxDirectiveWords = 1024;
// Windows editors put these bytes at the start of a UTF-8 file.
inline constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";

// A line of a file, or a flag.
struct Directive {
  std::string name = {};  // in lower case
  std::vector<std::string> values = {};
  std::string origin = {};  // "redis.conf:12", "--port"
  bool is_flag = false;
  bool has_equals_sign = false;  // `--name=value`: the value is never taken for another flag
  std::string_view line = {};    // in the file's text, with its line end

  // "redis.conf:12: port: <reason>", "--port: <reason>"
  [[nodiscard]] std::string about(std::string_view reason) const;
  [[nodiscard]] absl::Status error(std::string_view reason) const;
};

// Calls `take` for each line that is neither empty nor a comment, and ends at the first error.
// Lines end with LF, CRLF or CR. `file` is the name used in Directive::origin.
[[nodiscard]] absl::Status for_each_directive(
    std::string_view text, std::string_view file,
    const std::function<absl::Status(const Directive&)>& take);

// Splits the line, resolving quotes and escapes. nullopt if the quotes are unbalanced, or there are
// more than kMaxDirectiveWords.
[[nodiscard]] std::optional<std::vector<std::string>> split_words(std::string_view line);
// The value as one word of a line: in quotes if it needs them.
[[nodiscard]] std::string as_word(std::string_view value);
// Hides a possible secret in an error message: `-requirepass=secret` becomes "-requirepass=...".
[[nodiscard]] std::string without_value(std::string_view word);
// The line end that the text uses: "\n" if it has none.
[[nodiscard]] std::string_view line_end_of(std::string_view text);

}  // namespace kvorum::server
