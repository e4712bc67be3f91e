#include "storage/json/quoting.h"

#include <charconv>

#include "storage/json/scanner.h"

namespace kvorum::json {
namespace {

constexpr std::string_view kEscapedBytes = "\"\\\b\f\n\r\t";
constexpr std::string_view kEscapeLetters = "\"\\bfnrt";
constexpr std::string_view kHexDigits = "0123456789abcdef";

}  // namespace

void append_quoted(std::string& out, std::string_view bytes) {
  out += '"';
  base::in_stretches(bytes, [&out](std::string_view piece) {
    for (const char c : piece) {
      const auto code = static_cast<uint8_t>(c);
      if (code >= 0x20 && c != '"' && c != '\\') {
        out += c;
      } else if (const size_t place = kEscapedBytes.find(c); place != piece.npos) {
        out += {'\\', kEscapeLetters[place]};
      } else {
        out += {'\\', 'u', '0', '0', kHexDigits[code / 16], kHexDigits[code % 16]};
      }
    }
  });
  out += '"';
}

std::string unquote(std::string_view quoted) {
  std::string_view rest = between(quoted, 1, quoted.size() - 1);
  std::string bytes;
  bytes.reserve(rest.size());
  for (base::LongLoop loop;; loop.step()) {
    const size_t escape = rest.find('\\');
    base::append_long(bytes, rest.substr(0, escape));
    if (escape == rest.npos) return bytes;
    const size_t place = kEscapeLetters.find(byte_at(rest, escape + 1));
    if (place != rest.npos) {
      bytes += kEscapedBytes[place];
      rest.remove_prefix(escape + 2);
      continue;
    }
    const std::string_view digits = between(rest, escape + 2, escape + 6);
    uint8_t code = 0;
    std::from_chars(digits.data(), digits.data() + digits.size(), code, 16);
    bytes += static_cast<char>(code);
    rest = between(rest, escape + 6, rest.size());
  }
}

size_t unquoted_size(std::string_view quoted) {
  const std::string_view text = between(quoted, 1, quoted.size() - 1);
  size_t size = text.size();
  base::LongLoop loop;
  for (size_t at = text.find('\\'); at != text.npos; at = text.find('\\', at), loop.step()) {
    const size_t bytes = std::min<size_t>(byte_at(text, at + 1) == 'u' ? 6 : 2, text.size() - at);
    size -= bytes - 1;
    at += bytes;
  }
  return size;
}

}  // namespace kvorum::json
