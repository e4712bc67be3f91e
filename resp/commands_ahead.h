// Commands that are parsed in advance: by a parser that looks ahead, or by the I/O thread that has
// read them. Only the offsets of their arguments are kept, so the bytes may be copied.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "resp/limits.h"

namespace kvorum::resp {

// A parsed command (usual_command.h) is stored as one Mark for itself, then one for each argument.
union Mark {
  struct {
    uint32_t bytes, arguments;
  } command;
  struct {
    uint32_t offset, bytes;  // from the beginning of the command
  } argument;
};

// Commands that follow each other in a piece of input.
struct FoundCommands {
  size_t offset = 0;  // of the first one
  std::span<const Mark> marks;
};

// Appends the marks of consecutive commands in `piece`, and returns the offset of the first. That
// offset is a guess, as the piece may begin inside a command. A wrong guess is harmless: the parser
// uses the marks only if it finds a command boundary at that offset. Any thread.
size_t find_commands(std::string_view piece, std::vector<Mark>& marks);

// A parser's queue of pre-parsed commands. A position is a byte offset in the parser's whole input.
class CommandsAhead {
 public:
  bool empty() const { return next_ == marks_.size(); }
  // Where the first command begins. REQUIRES: !empty().
  uint64_t position() const { return position_; }
  // The number of commands whose keys show() has returned, and that take() has not removed yet.
  size_t shown() const { return shown_commands_; }
  // Where the last shown command ends.
  uint64_t unshown_position() const { return unshown_position_; }
  size_t held_bytes() const { return marks_.capacity() * sizeof(Mark); }

  // Replaces all commands.
  void assign(uint64_t position, std::span<const Mark> marks) {
    marks_.assign(marks.begin(), marks.end());
    next_ = 0;
    position_ = position;
    show_again();
  }
  // Removes the first command, whose bytes are at `data`: stores its arguments and its size, and
  // returns how many arguments it has. REQUIRES: !empty().
  size_t take(const char* data, std::string_view* arguments, size_t& bytes) {
    const Mark* const marks = &marks_[next_];
    const size_t count = marks->command.arguments;
    for (size_t i = 0; i < count; ++i) {
      arguments[i] = {data + marks[1 + i].argument.offset, marks[1 + i].argument.bytes};
    }
    bytes = marks->command.bytes;
    position_ += bytes;
    next_ += 1 + count;
    if (shown_commands_ > 0) {
      --shown_commands_;
    } else {
      show_again();
    }
    return count;
  }
  // Fills `keys` with the first argument of each command not shown yet, and parses more as needed.
  // Returns their number. `input`: all bytes from position() on. See Parser::look_ahead().
  size_t show(std::string_view input, const Limits& limits, std::span<std::string_view> keys);
  void show_again() {
    unshown_ = next_;
    unshown_position_ = position_;
    shown_commands_ = 0;
  }

 private:
  std::vector<Mark> marks_;
  size_t next_ = 0;     // the mark of the first command
  size_t unshown_ = 0;  // the mark of the first command that has not been shown
  uint64_t position_ = 0, unshown_position_ = 0;
  size_t shown_commands_ = 0;
};

}  // namespace kvorum::resp
