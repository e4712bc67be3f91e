#include "storage/search/argument_reader.h"

#include <utility>

#include "base/text.h"
#include "storage/search/errors.h"
#include "storage/search/numbers.h"

namespace kvorum::search {
namespace {

constexpr std::string_view kNoArgument = "Expected an argument, but none provided";
constexpr std::string_view kOtherType = "Could not convert argument to expected type";

}  // namespace

bool ArgumentReader::accept(std::string_view word) {
  const bool found = left() > 0 && base::equal_ignoring_case(arguments_[next_], word);
  next_ += found ? 1 : 0;
  return found;
}

std::string_view ArgumentReader::accept_any(std::string_view words) {
  for (const std::string_view word : base::split(words, " ")) {
    if (accept(word)) return word;
  }
  return {};
}

std::string_view ArgumentReader::take(std::string_view option) {
  if (left() > 0) return arguments_[next_++];
  fail_at(option, kNoArgument);
  return {};
}

uint64_t ArgumentReader::take_count(std::string_view option) {
  const std::string_view text = take(option);
  const std::optional<uint64_t> count = parse_count(text);
  if (count.has_value() && std::in_range<int64_t>(*count)) return *count;
  const bool is_negative = base::parse_integer<int64_t>(text).has_value();
  fail_at(option, is_negative ? "Value is outside acceptable bounds" : kOtherType);
  return 0;
}

double ArgumentReader::take_real(std::string_view option) {
  const std::optional<double> real = parse_real(take(option));
  if (!real.has_value()) fail_at(option, kOtherType);
  return real.value_or(0);
}

Arguments ArgumentReader::take_list(std::string_view option) {
  const uint64_t count = take_count(option);
  if (count > left()) {
    fail_at(option, kNoArgument);
    return {};
  }
  next_ += count;
  return arguments_.subspan(next_ - count, count);
}

Language ArgumentReader::take_language(std::string_view if_unknown) {
  const std::string_view name = take("LANGUAGE");
  if (const std::optional<Language> language = find_language(name)) return *language;
  fail(base::equal_ignoring_case(name, "chinese") ? not_supported("Chinese") : if_unknown);
  return {};
}

void ArgumentReader::fail(std::string_view error) {
  status_.Update(absl::InvalidArgumentError(std::string(error)));
  next_ = arguments_.size();
}

void ArgumentReader::fail_at(std::string_view option, std::string_view reason) {
  fail(base::concat("Bad arguments for ", option, ": ", reason));
}

}  // namespace kvorum::search
