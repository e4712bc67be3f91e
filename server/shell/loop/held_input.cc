#include "server/shell/loop/held_input.h"

#include <algorithm>
#include <span>
#include <utility>

#include "base/long_work.h"

namespace kvorum::server {

namespace {

// Returns how many of the bytes the parser has taken.
size_t give_to_parser(resp::Parser& parser, std::string_view bytes) {
  const std::span<char> room = parser.reserve(bytes.size());
  const size_t taken = std::min(room.size(), bytes.size());
  base::copy_long(room.data(), bytes.substr(0, taken));
  parser.commit(taken);
  return taken;
}

}  // namespace

HeldInput::HeldInput(const resp::Parser& own, const resp::Limits& limits, Look look)
    : look_(std::move(look)), parser_(limits) {
  show(own.buffered());
}

void HeldInput::add(std::string_view bytes) {
  base::append_long(bytes_, bytes);
  show(bytes);
}

// After an error nothing more is shown. The connection's own parser will meet it, too.
void HeldInput::show(std::string_view bytes) {
  while (!bytes.empty() && parser_.error().empty()) {
    bytes.remove_prefix(give_to_parser(parser_, bytes));
    while (parser_.next() == resp::Parser::Result::kCommand) look_(parser_.arguments());
  }
}

void HeldInput::move_to(resp::Parser& own) {
  if (!bytes_.empty()) bytes_.erase(0, give_to_parser(own, bytes_));
}

}  // namespace kvorum::server
