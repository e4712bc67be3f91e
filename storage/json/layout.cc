#include "storage/json/layout.h"

#include "storage/json/scanner.h"

namespace kvorum::json {
namespace {

// Calls write(piece, times) for each piece of the result.
template <class Write>
void write_with_layout(std::string_view text, const Layout& layout, const Write& write) {
  size_t depth = 0, written = 0;
  const auto insert = [&](size_t at, std::string_view piece, size_t indents) {
    write(between(text, written, at), 1);
    write(piece, 1);
    if (!layout.indent.empty()) write(layout.indent, indents);
    written = at;
  };
  base::LongLoop loop;
  for (size_t at = 0; at < text.size(); loop.step()) {
    const char c = text[at];
    at = c == '"' ? string_end(text, at) : at + 1;
    if (opens(c) && closes(byte_at(text, at))) {
      ++at;
      continue;
    }
    if (opens(c)) insert(at, layout.newline, ++depth);
    if (closes(c) && depth > 0) insert(at - 1, layout.newline, --depth);
    if (c == ',') insert(at, layout.newline, depth);
    if (c == ':') insert(at, layout.space, 0);
  }
  write(between(text, written, text.size()), 1);
}

}  // namespace

uint64_t laid_out_bytes(std::string_view text, const Layout& layout) {
  uint64_t bytes = 0;
  write_with_layout(text, layout, [&bytes](std::string_view piece, size_t times) {
    bytes = std::min<uint64_t>(bytes + piece.size() * times, INT64_MAX);
  });
  return bytes;
}

std::string lay_out(std::string_view text, const Layout& layout) {
  std::string out;
  write_with_layout(text, layout, [&out](std::string_view piece, size_t times) {
    for (; times > 0; --times) base::append_long(out, piece);
  });
  return out;
}

}  // namespace kvorum::json
