// The regular expressions of =~, by RE2. It never backtracks, so a search takes at most the text's
// length times the pattern's size. One thread.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"

namespace kvorum::json {

// Whether the pattern, given as a JSON string, surely matches the same in Redis. With a backslash
// or a quote, Redis 8.8 matches nothing and 8.10 knows more of Unicode. Its classes can be nested
// and combined, and it refuses a brace that is no repetition.
[[nodiscard]] bool is_portable_pattern(std::string_view quoted);

// Keeps the last few patterns compiled.
class Patterns {
 public:
  Patterns();
  ~Patterns();

  // Whether the pattern, given as a JSON string, matches anywhere in the text. As in Redis, a
  // malformed one matches nothing. One that RE2 lacks a feature or room for is an error.
  // `may_work` is told what that can take, in scanned bytes; its false means no match.
  absl::StatusOr<bool> search(std::string_view quoted_pattern, std::string_view text,
                              absl::FunctionRef<bool(size_t work)> may_work);

 private:
  struct Compiled;
  std::vector<std::unique_ptr<Compiled>> compiled_;
};

}  // namespace kvorum::json
