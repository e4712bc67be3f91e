#include "server/shell/config/directive.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "resp/inline_arguments.h"
#include "server/engine/options/redaction.h"

namespace kvorum::server {

namespace {

// A CR alone ends a line too, or such a file would be one long comment, and set no password.
std::string_view take_line(std::string_view& text) {
  size_t end = std::min(text.find_first_of("\r\n"), text.size());
  end += text.substr(end).starts_with("\r\n") ? size_t{2} : size_t{1};
  const std::string_view line = text.substr(0, end);
  text.remove_prefix(line.size());
  return line;
}

}  // namespace

std::string Directive::about(std::string_view reason) const {
  return is_flag ? base::concat(origin, ": ", reason)
                 : base::concat(origin, ": ", name, ": ", reason);
}

absl::Status Directive::error(std::string_view reason) const {
  return absl::InvalidArgumentError(about(reason));
}

absl::Status for_each_directive(std::string_view text, std::string_view file,
                                const std::function<absl::Status(const Directive&)>& take) {
  for (size_t number = 1; !text.empty(); ++number) {
    // Not only on the first line: files may have been joined.
    if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
    const std::string_view line = take_line(text);
    const auto error = [&](std::string_view reason) {
      return absl::InvalidArgumentError(base::concat(file, ":", number, ": ", reason));
    };
    if (line.find('\0') != std::string_view::npos) {
      return error("the line has a zero byte: the file is binary or UTF-16; save it as UTF-8");
    }
    const size_t first = line.find_first_not_of(" \t\r\n\v\f");
    if (first == std::string_view::npos || line[first] == '#') continue;
    std::optional<std::vector<std::string>> words = split_words(line);
    if (!words) {
      return error(base::concat("unbalanced quotes, or more than ", kMaxDirectiveWords, " words"));
    }
    Directive directive = {.name = base::lower(words->front()),
                           .values = *std::move(words),
                           .origin = base::concat(file, ":", number),
                           .line = line};
    directive.values.erase(directive.values.begin());
    if (absl::Status status = take(directive); !status.ok()) return status;
  }
  return absl::OkStatus();
}

std::optional<std::vector<std::string>> split_words(std::string_view line) {
  std::string copy(line);
  std::vector<std::string_view> words;
  if (resp::split_inline(copy, kMaxDirectiveWords, words) != resp::InlineResult::kSplit) {
    return std::nullopt;
  }
  return std::vector<std::string>(words.begin(), words.end());
}

std::string as_word(std::string_view value) {
  const auto plain = [](char c) { return c > ' ' && c < 0x7f && c != '"' && c != '\''; };
  if (!value.empty() && std::ranges::all_of(value, plain)) return std::string(value);
  std::string word;
  append_quoted(word, value);
  return word;
}

std::string without_value(std::string_view word) {
  const size_t sign = word.find('=');
  return base::concat(word.substr(0, sign), sign == std::string_view::npos ? "" : "=...");
}

std::string_view line_end_of(std::string_view text) {
  const std::string_view line = take_line(text);
  if (line.ends_with("\r\n")) return "\r\n";
  return line.ends_with('\r') ? "\r" : "\n";
}

}  // namespace kvorum::server
