#include "storage/json/patterns.h"

#include <re2/re2.h>

#include <algorithm>

#include "base/text.h"
#include "storage/json/limits.h"
#include "storage/json/quoting.h"

namespace kvorum::json {
namespace {

constexpr size_t kKeptPatterns = 8;
constexpr int64_t kMemoryOfAPattern = 1 << 20;
// Compiling takes about as long as scanning so many bytes: for a pattern, and for each instruction.
constexpr size_t kCompileWork = 4096, kInstructionWork = 256;

RE2::Options pattern_options() {
  RE2::Options options;
  options.set_log_errors(false);
  options.set_never_capture(true);
  options.set_max_mem(kMemoryOfAPattern);
  return options;
}

// Redis would refuse these too. Of the others, it may know the syntax.
bool is_malformed(RE2::ErrorCode error) {
  return error == RE2::ErrorMissingBracket || error == RE2::ErrorMissingParen ||
         error == RE2::ErrorUnexpectedParen || error == RE2::ErrorTrailingBackslash ||
         error == RE2::ErrorRepeatArgument;
}

size_t instructions_of(const RE2& expression) {
  return static_cast<size_t>(std::max(expression.ProgramSize(), 1));
}

// About how many instructions run for one byte, at worst. A class such as \pL has a thousand, of
// which few run at a time. So the rest is measured with a single letter in its place.
size_t width_of(const RE2& expression) {
  constexpr size_t kInstructionsForOneThatRuns = 64;
  static const RE2 kUnicodeClass(R"(\\[pP]([A-Z]|\{\^?[A-Za-z_]+\}))");
  const size_t all = instructions_of(expression);
  std::string pattern = expression.pattern();
  if (RE2::GlobalReplace(&pattern, kUnicodeClass, "\u0100") == 0) return all;
  const RE2 without_classes(pattern, pattern_options());
  const size_t rest = without_classes.ok() ? std::min(all, instructions_of(without_classes)) : all;
  return rest + (all - rest) / kInstructionsForOneThatRuns;
}

}  // namespace

bool is_portable_pattern(std::string_view quoted) {
  static const RE2 kDoubtful(R"([\\']|\[\^?\]?[^\]]*(\[|&&|--|~~)|\{[^0-9]|\{[0-9,]*[^0-9,}])");
  return quoted.size() <= kMaxPatternBytes &&
         !RE2::PartialMatch({quoted.data(), quoted.size()}, kDoubtful);
}

struct Patterns::Compiled {
  explicit Compiled(std::string_view quoted)
      : quoted(quoted),
        expression(unquote(quoted), pattern_options()),
        width(width_of(expression)) {}

  size_t instructions() const { return instructions_of(expression); }

  const std::string quoted;
  const RE2 expression;
  const size_t width;
};

Patterns::Patterns() = default;
Patterns::~Patterns() = default;

absl::StatusOr<bool> Patterns::search(std::string_view quoted_pattern, std::string_view text,
                                      absl::FunctionRef<bool(size_t work)> may_work) {
  if (quoted_pattern.size() > kMaxPatternBytes + 2)
    return absl::OutOfRangeError("a pattern of =~ is longer than 4096 bytes");
  auto known = std::ranges::find(compiled_, quoted_pattern, &Compiled::quoted);
  if (known == compiled_.end()) {
    if (compiled_.size() == kKeptPatterns) compiled_.erase(compiled_.begin());
    known = compiled_.insert(compiled_.end(), std::make_unique<Compiled>(quoted_pattern));
    const size_t size = (*known)->instructions() + quoted_pattern.size();
    if (!may_work(kCompileWork + kInstructionWork * size)) return false;
  }
  const RE2& expression = (*known)->expression;
  if (is_malformed(expression.error_code())) return false;
  if (!expression.ok()) {
    return absl::InvalidArgumentError(
        base::concat("RE2 does not take this pattern of =~: ", expression.error()));
  }
  const size_t work = text.size() * (*known)->width;
  if (work > kMaxSearchWork)
    return absl::OutOfRangeError("a string is too long for so large a pattern of =~");
  return may_work(work) && RE2::PartialMatch({text.data(), text.size()}, expression);
}

}  // namespace kvorum::json
