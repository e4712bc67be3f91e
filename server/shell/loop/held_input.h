// Buffers a peer's input while a script keeps this node busy. A second parser previews the
// messages, as one may be SCRIPT KILL. The connection's own parser, whose current command may be
// running the script, gets all bytes afterwards. Loop thread only.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>

#include "resp/limits.h"
#include "resp/parser.h"

namespace kvorum::server {

class HeldInput {
 public:
  using Look = std::function<void(resp::Arguments message)>;
  // The caller should stop reading at this size, and leave the rest in the socket.
  static constexpr size_t kMaxBytes = 64 << 20;

  // Calls `look` for the messages that `own` has buffered and not returned yet.
  HeldInput(const resp::Parser& own, const resp::Limits& limits, Look look);

  // Buffers the bytes, and calls `look` for each message that they complete.
  void add(std::string_view bytes);
  size_t size() const { return bytes_.size(); }
  // Moves as much as the parser takes.
  void move_to(resp::Parser& own);

 private:
  void show(std::string_view bytes);

  const Look look_;
  resp::Parser parser_;
  std::string bytes_;
};

}  // namespace kvorum::server
