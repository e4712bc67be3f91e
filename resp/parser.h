// Turns the bytes of one client connection into commands: RESP arrays of bulk strings and inline
// commands, told apart by their first byte, as Redis does. Incremental (any split of the bytes
// gives the same commands), iterative, and without copies: arguments point into the parser's
// buffer.
//
//   std::span<char> room = parser.reserve(16 * 1024);
//   parser.commit(read(fd, room.data(), room.size()));
//   while (parser.next() == Parser::Result::kCommand) execute(parser.arguments());
//
// Thread: one at a time; no locks. Memory: a client cannot make the parser hold much by announcing
// it. A count of arguments reserves nothing; the length of a bulk string reserves room for its
// missing bytes, but at most 1 MiB at a time, or as much as has already arrived.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "resp/commands_ahead.h"
#include "resp/limits.h"
#include "resp/query_buffer.h"

namespace kvorum::resp {

// A command and its arguments; never empty when it comes from a parser.
using Arguments = std::span<const std::string_view>;

class Parser {
 public:
  enum class Result : uint8_t {
    kCommand,   // arguments() holds the next command
    kNeedMore,  // every whole command has been returned; read more
    kError,     // the client broke the protocol: send error() and close; next() fails from now on
  };

  Parser() = default;
  explicit Parser(const Limits& limits);
  Parser(const Parser&) = delete;
  Parser& operator=(const Parser&) = delete;

  // Writable space to read into: at least `at_least` bytes, unless max_query_bytes or the exact end
  // of a pending bulk string allows less. Empty only while max_query_bytes of input wait for
  // next(): once next() has returned kNeedMore there is always room. Invalidates arguments().
  // REQUIRES: at_least > 0.
  std::span<char> reserve(size_t at_least);

  // `bytes` bytes were read into the beginning of what reserve() returned last.
  // REQUIRES: bytes <= the size of that span.
  void commit(size_t bytes);
  // The same with what find_commands() has found in just these bytes: that is not parsed again.
  void commit(size_t bytes, const FoundCommands& found);

  // Takes the next command off the buffer. On kCommand, arguments() is valid until the next call of
  // next(), reserve() or release_memory(). Empty commands ("*0", "*-1", empty lines) are skipped.
  Result next();

  // The command of the last next(); empty unless that said kCommand.
  Arguments arguments() const { return command_; }

  // The second argument, mostly the key, of each of the following commands ("" where there is
  // none), as far as they are in the buffer and have the usual form. Continues after those that it
  // has shown before, and returns how many. They are valid until next(), reserve() or
  // release_memory(). next() does not parse these commands again. After a wrong guess of
  // find_commands() they may be other bytes of the input.
  size_t look_ahead(std::span<std::string_view> keys);
  // Commands that look_ahead() has shown, and next() has not returned yet.
  size_t shown_ahead() const { return ahead_.shown(); }
  // False if look_ahead() would certainly show nothing.
  bool may_show_more() const {
    return ahead_.shown() == 0 || ahead_.unshown_position() < dropped_bytes_ + buffer_.size();
  }
  // The next look_ahead() begins at the next command again.
  void rewind_look_ahead() { ahead_.show_again(); }

  // After kError: Redis' text without its "ERR " prefix, such as "Protocol error: invalid bulk
  // length". It may contain a byte that the client sent: the reply writer makes it safe for an
  // error line, a log has to escape it.
  std::string_view error() const { return error_; }

  // Size of the current command in the input, line ends included.
  size_t command_bytes() const { return command_.empty() ? 0 : position_; }
  // Bytes committed and not yet returned as a command.
  size_t buffered_bytes() const { return buffer_.size() - command_bytes(); }
  // Those bytes. They begin with a command.
  std::string_view buffered() const { return {buffer_.data() + command_bytes(), buffered_bytes()}; }
  // Bytes of memory held, for accounting.
  size_t held_bytes() const {
    return buffer_.capacity() + arguments_.capacity() * sizeof(std::string_view) +
           ahead_.held_bytes();
  }

  // Takes effect with the next command, or with the next argument of a command that is half read.
  // Input that is already in the buffer may exceed a lower max_query_bytes.
  void set_limits(const Limits& limits);

  // Frees memory that an idle connection does not need: all of it, if no input is buffered. An
  // empty buffer larger than QueryBuffer::kKeptBytes is freed even without this call. Invalidates
  // arguments().
  void release_memory();
  // Frees all input, whole commands too. REQUIRES: the parser is not used afterwards.
  void discard_input();

 private:
  using FewArguments = std::array<std::string_view, 8>;
  static constexpr size_t kLengthUnknown = SIZE_MAX;

  // Described in parser.cc. Those that return a Result return kCommand for "done, go on".
  void drop_command();
  size_t take_usual_command();
  Result parse_inline();
  Result parse_count();
  Result parse_arguments();
  Result await_argument();
  Result parse_length();
  Result find_line_end(char line_end, size_t limit, std::string_view too_long, size_t& bytes);
  Result need_more();
  Result fail_count();
  Result fail(std::string_view text);

  Limits limits_;
  QueryBuffer buffer_;                       // begins with the current command
  FewArguments few_arguments_;               // of a command that was parsed in one step
  std::vector<std::string_view> arguments_;  // of any other command, as far as it is parsed
  Arguments command_;                        // returned by next(): one of the two, or empty
  std::string error_;                        // empty while all is well
  size_t position_ = 0;                      // parsed bytes of the current command
  size_t missing_arguments_ = 0;             // of an array; 0: its count has not been read
  size_t bulk_bytes_ = kLengthUnknown;       // of the argument at position_
  uint64_t dropped_bytes_ = 0;               // all that came before buffer_
  CommandsAhead ahead_;
};

}  // namespace kvorum::resp
