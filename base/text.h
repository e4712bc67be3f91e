// Small text helpers that the standard library lacks. Debian's abseil has a string_view of its own
// that does not meet std::string_view, so its string functions are no help here.
// Pure functions, any thread; ASCII only.
#pragma once

#include <algorithm>
#include <charconv>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

namespace kvorum::base {

// A view of anything that has data() and size(): std and absl strings and views.
template <typename Text>
[[nodiscard]] std::string_view view(const Text& text) {
  if constexpr (requires { text.data(); }) {
    return {text.data(), text.size()};
  } else {
    return text;
  }
}

namespace internal {

// A text or an integer.
class TextPart {
 public:
  template <typename Text>
  requires std::is_class_v<Text>
  explicit TextPart(const Text& text) : TextPart(view(text)) {}
  explicit TextPart(const char* text) : TextPart(std::string_view(text)) {}
  explicit TextPart(std::string_view text) : data_(text.data()), value_(text.size()) {}
  template <std::integral Integer>
  explicit TextPart(Integer number)
      : value_(static_cast<uint64_t>(number)),
        kind_(std::is_signed_v<Integer> ? Kind::kSigned : Kind::kUnsigned) {
    static_assert(!std::is_same_v<Integer, char> && !std::is_same_v<Integer, bool>);
  }

  static std::string join(std::initializer_list<TextPart> parts);

 private:
  enum class Kind { kText, kSigned, kUnsigned };

  const char* data_ = nullptr;
  uint64_t value_;  // the integer, or the text's length
  Kind kind_ = Kind::kText;
};

}  // namespace internal

// The parts one after the other; integers in decimal. The work is not inline, as nearly each of
// the many calls would compile a copy of its own.
template <typename... Parts>
[[nodiscard]] std::string concat(const Parts&... parts) {
  return internal::TextPart::join({internal::TextPart(parts)...});
}

[[nodiscard]] constexpr char lower(char c) {
  return c >= 'A' && c <= 'Z' ? static_cast<char>(c + ('a' - 'A')) : c;
}
[[nodiscard]] constexpr char upper(char c) {
  return c >= 'a' && c <= 'z' ? static_cast<char>(c - ('a' - 'A')) : c;
}
[[nodiscard]] inline std::string lower(std::string_view text) {
  std::string result(text);
  for (char& c : result) c = lower(c);
  return result;
}
[[nodiscard]] inline std::string upper(std::string_view text) {
  std::string result(text);
  for (char& c : result) c = upper(c);
  return result;
}
[[nodiscard]] constexpr bool equal_ignoring_case(std::string_view a, std::string_view b) {
  if (a.size() != b.size()) return false;
  for (size_t i = 0; i < a.size(); ++i) {
    if (lower(a[i]) != lower(b[i])) return false;
  }
  return true;
}
[[nodiscard]] constexpr bool ends_with_ignoring_case(std::string_view text, std::string_view end) {
  return text.size() >= end.size() &&
         equal_ignoring_case(text.substr(text.size() - end.size()), end);
}

// What is between any of these characters, empty parts left out.
[[nodiscard]] inline std::vector<std::string_view> split(std::string_view text,
                                                         std::string_view separators) {
  std::vector<std::string_view> parts;
  while (!text.empty()) {
    const size_t end = std::min(text.find_first_of(separators), text.size());
    if (end > 0) parts.push_back(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return parts;
}

// The whole text as a decimal integer, or nothing.
template <std::integral Integer>
[[nodiscard]] std::optional<Integer> parse_integer(std::string_view text) {
  Integer value{};
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return value;
}

// The whole text as lower-case hexadecimal, or nothing. `Value` is an unsigned integer, or a
// std::array of bytes, which takes exactly two digits for each.
template <typename Value>
[[nodiscard]] std::optional<Value> parse_hex(std::string_view text) {
  Value value{};
  if constexpr (std::unsigned_integral<Value>) {
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value, 16);
    if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
    if (text.find_first_of("ABCDEF") != std::string_view::npos) return std::nullopt;
  } else {
    if (text.size() != 2 * value.size()) return std::nullopt;
    for (size_t i = 0; i < value.size(); ++i) {
      const std::optional<uint8_t> byte = parse_hex<uint8_t>(text.substr(2 * i, 2));
      if (!byte.has_value()) return std::nullopt;
      value[i] = static_cast<Value::value_type>(*byte);
    }
  }
  return value;
}

// Lets absl containers with std::string keys be searched by std::string_view.
struct TextHash {
  using is_transparent = void;
  size_t operator()(std::string_view text) const { return std::hash<std::string_view>()(text); }
};

}  // namespace kvorum::base
