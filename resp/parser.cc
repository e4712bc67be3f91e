#include "resp/parser.h"

#include <algorithm>
#include <charconv>
#include <climits>
#include <cstring>
#include <optional>
#include <utility>

#include "base/buffers.h"
#include "base/check.h"
#include "resp/inline_arguments.h"
#include "resp/usual_command.h"

namespace kvorum::resp {
namespace {

constexpr size_t kSmallestQueryLimit = 1024;
// No valid count line is longer than this, so the limit for it is never lower.
constexpr size_t kSmallestLineLimit = 64;
// A bulk string of this size or more is read into space of exactly its size; for a smaller one it
// is faster to read ahead.
constexpr size_t kLargeBulkBytes = size_t{32} * 1024;
// A list with room for more arguments than this is freed after the command that needed it.
constexpr size_t kKeptArguments = 1024;

// An integer as Redis reads one: no blanks, no '+', no superfluous zeros.
std::optional<int64_t> read_strict_integer(std::string_view text) {
  const std::string_view digits = text.substr(text.starts_with('-') ? 1 : 0);
  if (digits.empty() || (digits[0] == '0' && text.size() > 1)) return std::nullopt;
  int64_t value = 0;
  const auto [stop, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || stop != text.data() + text.size()) return std::nullopt;
  return value;
}

}  // namespace

Parser::Parser(const Limits& limits) { set_limits(limits); }

void Parser::set_limits(const Limits& limits) {
  limits_ = limits;
  limits_.max_query_bytes = std::max(limits_.max_query_bytes, kSmallestQueryLimit);
  ahead_.assign(0, {});
}

std::span<char> Parser::reserve(size_t at_least) {
  CHECK(at_least > 0);
  if (!command_.empty()) drop_command();
  size_t pending = 0;
  if (bulk_bytes_ != kLengthUnknown && bulk_bytes_ >= kLargeBulkBytes) {
    const size_t bulk_end = position_ + bulk_bytes_ + 2;
    pending = bulk_end - std::min(bulk_end, buffer_.size());
  }
  const auto before = reinterpret_cast<uintptr_t>(buffer_.data());
  const std::span<char> room = buffer_.reserve(at_least, pending, limits_.max_query_bytes);
  if (reinterpret_cast<uintptr_t>(buffer_.data()) != before) {
    for (std::string_view& argument : arguments_) {
      const size_t offset = reinterpret_cast<uintptr_t>(argument.data()) - before;
      argument = {buffer_.data() + offset, argument.size()};
    }
  }
  return room;
}

void Parser::commit(size_t bytes) { buffer_.commit(bytes); }

void Parser::commit(size_t bytes, const FoundCommands& found) {
  const bool within_limits =
      bytes <= limits_.max_bulk_bytes && kUsualArguments <= limits_.max_arguments;
  if (within_limits && (ahead_.empty() || ahead_.position() < dropped_bytes_)) {
    ahead_.assign(dropped_bytes_ + buffer_.size() + found.offset, found.marks);
  }
  buffer_.commit(bytes);
}

// Returns the number of arguments of the command with which the buffer begins. 0: it is not a usual
// one, or not whole.
[[gnu::always_inline]] inline size_t Parser::take_usual_command() {
  static_assert(std::tuple_size_v<FewArguments> == kUsualArguments);
  if (!ahead_.empty()) {
    if (ahead_.position() == dropped_bytes_) {
      return ahead_.take(buffer_.data(), few_arguments_.data(), position_);
    }
    if (ahead_.position() < dropped_bytes_) ahead_.assign(0, {});  // a wrong guess
  }
  const char* cursor = buffer_.data();
  const size_t count = read_usual_command(cursor, cursor + buffer_.size(), limits_,
                                          [this](size_t i, const char* data, size_t bytes) {
                                            few_arguments_[i] = {data, bytes};
                                          });
  position_ = static_cast<size_t>(cursor - buffer_.data());
  return count;
}

Parser::Result Parser::next() {
  if (!command_.empty()) {
    drop_command();
  } else if (!error_.empty()) {
    return Result::kError;
  }
  while (missing_arguments_ == 0) {
    if (buffer_.size() == 0) return Result::kNeedMore;
    if (const size_t count = take_usual_command(); count > 0) {
      command_ = {few_arguments_.data(), count};
      return Result::kCommand;
    }
    const bool array = buffer_.data()[0] == '*';
    const Result result = array ? parse_count() : parse_inline();
    if (result != Result::kCommand) return result;
    if (!command_.empty()) return Result::kCommand;
    if (missing_arguments_ == 0) drop_command();  // an empty one
  }
  return parse_arguments();
}

void Parser::release_memory() {
  if (!command_.empty()) drop_command();
  if (buffer_.size() > 0) return;
  buffer_.release();
  ahead_ = {};
  base::clear_and_free(arguments_);
}

void Parser::discard_input() {
  position_ = buffer_.size();
  drop_command();
  release_memory();
}

// Forgets the current command, which ends at position_.
inline void Parser::drop_command() {
  buffer_.consume(position_);
  // A few bytes behind a long command must not keep its memory while they wait for its reply.
  if (position_ > QueryBuffer::kFreelyReservedBytes && buffer_.size() > 0) [[unlikely]]
    buffer_.reserve(/*at_least=*/0, /*pending=*/0, limits_.max_query_bytes);
  dropped_bytes_ += position_;
  position_ = 0;
  command_ = {};
  if (arguments_.empty()) return;
  base::clear_for_reuse(arguments_, kKeptArguments);
}

size_t Parser::look_ahead(std::span<std::string_view> keys) {
  if (missing_arguments_ > 0 || !error_.empty()) return 0;
  const uint64_t following = dropped_bytes_ + command_bytes();
  if (ahead_.empty() || ahead_.position() < following) ahead_.assign(following, {});
  return ahead_.show(buffered().substr(ahead_.position() - following), limits_, keys);
}

Parser::Result Parser::parse_inline() {
  size_t bytes = 0;
  const Result found = find_line_end('\n', limits_.max_inline_bytes,
                                     "Protocol error: too big inline request", bytes);
  if (found != Result::kCommand) return found;
  position_ = bytes + 1;
  char* const line = buffer_.data();
  if (bytes > 0 && line[bytes - 1] == '\r') --bytes;
  switch (split_inline({line, bytes}, limits_.max_arguments, arguments_)) {
    case InlineResult::kSplit:
      command_ = arguments_;
      return Result::kCommand;
    case InlineResult::kUnbalancedQuotes:
      return fail("Protocol error: unbalanced quotes in request");
    case InlineResult::kTooManyArguments:
      break;
  }
  return fail_count();
}

// "*3\r\n"
Parser::Result Parser::parse_count() {
  size_t bytes = 0;
  const Result found = find_line_end('\r', std::max(limits_.max_inline_bytes, kSmallestLineLimit),
                                     "Protocol error: too big mbulk count string", bytes);
  if (found != Result::kCommand) return found;
  const std::optional<int64_t> count = read_strict_integer({buffer_.data() + 1, bytes - 1});
  if (!count || *count > INT_MAX) return fail("Protocol error: invalid multibulk length");
  if (*count > 0 && static_cast<uint64_t>(*count) > limits_.max_arguments) return fail_count();
  position_ = bytes + 2;
  missing_arguments_ = static_cast<size_t>(std::max<int64_t>(*count, 0));
  return Result::kCommand;
}

// Each argument: "$5\r\nhello\r\n". Like Redis, takes any two bytes for the line end of the data.
Parser::Result Parser::parse_arguments() {
  const char* const begin = buffer_.data();
  const char* const end = begin + buffer_.size();
  const char* cursor = begin + position_;
  while (missing_arguments_ > 0) {
    const char* data = cursor + 1;
    size_t bytes = 0;
    if (bulk_bytes_ != kLengthUnknown || end - cursor < 1 + kPlainCountBytes || *cursor != '$' ||
        !read_plain_count(data, end, bytes) || bytes > limits_.max_bulk_bytes ||
        static_cast<size_t>(end - data) < bytes + 2) {
      position_ = static_cast<size_t>(cursor - begin);
      const Result result = await_argument();
      if (result != Result::kCommand) return result;
      data = begin + position_;
      bytes = std::exchange(bulk_bytes_, kLengthUnknown);
    }
    arguments_.emplace_back(data, bytes);
    --missing_arguments_;
    cursor = data + bytes + 2;
  }
  position_ = static_cast<size_t>(cursor - begin);
  command_ = arguments_;
  return Result::kCommand;
}

// Called when the argument at position_ cannot be taken at once: its length line is unusual or
// wrong, or bytes are missing. kCommand: it is complete now, its data begins at position_ and has
// bulk_bytes_ bytes.
Parser::Result Parser::await_argument() {
  if (bulk_bytes_ == kLengthUnknown) {
    const Result result = parse_length();
    if (result != Result::kCommand) return result;
  }
  return buffer_.size() - position_ < bulk_bytes_ + 2 ? need_more() : Result::kCommand;
}

Parser::Result Parser::parse_length() {
  size_t bytes = 0;
  const Result found = find_line_end('\r', std::max(limits_.max_inline_bytes, kSmallestLineLimit),
                                     "Protocol error: too big bulk count string", bytes);
  if (found != Result::kCommand) return found;
  const char* const line = buffer_.data() + position_;
  if (*line != '$') {
    return fail(std::string("Protocol error: expected '$', got '") + *line + '\'');
  }
  const std::optional<int64_t> length = read_strict_integer({line + 1, bytes - 1});
  const size_t most = limits_.authenticated ? limits_.max_bulk_bytes : Limits().max_bulk_bytes;
  if (!length || *length < 0 || static_cast<uint64_t>(*length) > most) {
    return fail("Protocol error: invalid bulk length");
  }
  const auto bulk_bytes = static_cast<size_t>(*length);
  if (bulk_bytes > limits_.max_bulk_bytes) {
    return fail("Protocol error: unauthenticated bulk length");
  }
  if (position_ + bytes + 2 + bulk_bytes + 2 > limits_.max_query_bytes) return fail(kQueryTooBig);
  position_ += bytes + 2;
  bulk_bytes_ = bulk_bytes;
  return Result::kCommand;
}

// Stores the bytes from position_ to the line end: '\n' for inline commands, else '\r' and any one
// byte.
Parser::Result Parser::find_line_end(char line_end, size_t limit, std::string_view too_long,
                                     size_t& bytes) {
  const size_t line_end_bytes = line_end == '\r' ? 2 : 1;
  const size_t available = std::min(buffer_.size() - position_, limit + 1);
  const char* const line = buffer_.data() + position_;
  const void* const found = std::memchr(line, line_end, available);
  if (found == nullptr) return available > limit ? fail(too_long) : need_more();
  bytes = static_cast<size_t>(static_cast<const char*>(found) - line);
  const size_t whole = position_ + bytes + line_end_bytes;
  return whole > buffer_.size() ? need_more() : Result::kCommand;
}

// The current command is incomplete. It has to end within max_query_bytes, as reserve() gives no
// more room.
Parser::Result Parser::need_more() {
  return buffer_.size() < limits_.max_query_bytes ? Result::kNeedMore : fail(kQueryTooBig);
}

Parser::Result Parser::fail_count() {
  return fail(limits_.authenticated ? "Protocol error: invalid multibulk length"
                                    : "Protocol error: unauthenticated multibulk length");
}

Parser::Result Parser::fail(std::string_view text) {
  error_ = text;
  return Result::kError;
}

}  // namespace kvorum::resp
