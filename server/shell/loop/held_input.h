// What another node sends while a script keeps this one busy. A second parser shows the messages,
// as one of them may be SCRIPT KILL. The connection's own parser, whose current command may be what
// runs the script, gets all bytes afterwards. Loop thread only.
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
  // No more should be added than this: the rest can stay in the socket.
  static constexpr size_t kMaxBytes = 64 << 20;

  // Shows the messages that `own` has received and not returned yet.
  HeldInput(const resp::Parser& own, const resp::Limits& limits, Look look);

  // Keeps the bytes, and shows the messages that are whole now.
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
