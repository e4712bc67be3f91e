#include "resp/commands_ahead.h"

#include <algorithm>

#include "resp/usual_command.h"

namespace kvorum::resp {
namespace {

// How many places in a piece are tried as the beginning of a command.
constexpr int kGuesses = 4;

// Appends the marks of the usual command at `cursor` and moves past it. False if there is none.
[[gnu::always_inline]] inline bool mark_command(const char*& cursor, const char* end,
                                                const Limits& limits, std::vector<Mark>& marks) {
  const char* const begin = cursor;
  const size_t head = marks.size();
  marks.emplace_back();
  const size_t count =
      read_usual_command(cursor, end, limits, [&](size_t, const char* data, size_t bytes) {
        marks.push_back(
            {.argument = {static_cast<uint32_t>(data - begin), static_cast<uint32_t>(bytes)}});
      });
  if (count == 0) {
    marks.resize(head);
    return false;
  }
  marks[head].command = {static_cast<uint32_t>(cursor - begin), static_cast<uint32_t>(count)};
  return true;
}

// Marks have 32 bits.
const char* end_of_markable(std::string_view input) {
  return input.data() + std::min<size_t>(input.size(), UINT32_MAX);
}

}  // namespace

size_t find_commands(std::string_view piece, std::vector<Mark>& marks) {
  constexpr std::string_view kBetweenCommands = "\r\n*";
  constexpr Limits kLimits;
  const char* const end = end_of_markable(piece);
  size_t offset = 0;
  for (int guess = 0; guess < kGuesses; ++guess) {
    const char* cursor = piece.data() + offset;
    while (cursor < end && mark_command(cursor, end, kLimits, marks)) {
    }
    if (cursor != piece.data() + offset) return offset;
    offset = piece.find(kBetweenCommands, offset);
    if (offset == std::string_view::npos) break;
    offset += kBetweenCommands.size() - 1;
  }
  return 0;
}

size_t CommandsAhead::show(std::string_view input, const Limits& limits,
                           std::span<std::string_view> keys) {
  const char* cursor = input.data() + (unshown_position_ - position_);
  const char* const end = end_of_markable(input);
  if (cursor >= end) return 0;
  if (next_ >= marks_.size() / 2) {
    marks_.erase(marks_.begin(), marks_.begin() + static_cast<ptrdiff_t>(next_));
    unshown_ -= next_;
    next_ = 0;
  }
  size_t found = 0;
  for (; found < keys.size() && cursor < end; ++found) {
    const char* const begin = cursor;
    if (unshown_ == marks_.size() && !mark_command(cursor, end, limits, marks_)) break;
    const Mark* const marks = &marks_[unshown_];
    keys[found] = marks->command.arguments > 1
                      ? std::string_view(begin + marks[2].argument.offset, marks[2].argument.bytes)
                      : std::string_view();
    cursor = begin + marks->command.bytes;
    unshown_ += 1 + marks->command.arguments;
  }
  unshown_position_ = position_ + static_cast<uint64_t>(cursor - input.data());
  shown_commands_ += found;
  return found;
}

}  // namespace kvorum::resp
