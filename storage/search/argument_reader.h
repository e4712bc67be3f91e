// Reads the arguments of a search command from left to right, and keeps the first error.
// After an error there are no more arguments. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "absl/status/status.h"
#include "storage/search/stemmer.h"

namespace kvorum::search {

using Arguments = std::span<const std::string_view>;

class ArgumentReader {
 public:
  explicit ArgumentReader(Arguments arguments) : arguments_(arguments) {}

  [[nodiscard]] size_t left() const { return arguments_.size() - next_; }
  [[nodiscard]] size_t position() const { return next_; }
  // The argument after so many others, without taking it. Empty past the end.
  [[nodiscard]] std::string_view peek(size_t skipped) const {
    return skipped < left() ? arguments_[next_ + skipped] : std::string_view();
  }
  // Takes the next argument if it is this word, in any case.
  bool accept(std::string_view word);
  // The same for any of the words, which have blanks between them. Empty: none.
  std::string_view accept_any(std::string_view words);

  // These are for the value of `option`, which their errors name.
  std::string_view take(std::string_view option);
  uint64_t take_count(std::string_view option);
  double take_real(std::string_view option);
  Arguments take_list(std::string_view option);  // a count, and so many arguments
  // The value of LANGUAGE. Redis words the error differently for an index and for a query.
  Language take_language(std::string_view if_unknown);

  void fail(std::string_view error);
  [[nodiscard]] const absl::Status& status() const { return status_; }

 private:
  void fail_at(std::string_view option, std::string_view reason);

  const Arguments arguments_;
  size_t next_ = 0;
  absl::Status status_;
};

}  // namespace kvorum::search
