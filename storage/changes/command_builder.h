// Puts the command of a change together, word by word. One thread.
#pragma once

#include <array>
#include <charconv>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <initializer_list>
#include <string_view>
#include <vector>

#include "storage/changes/change.h"
#include "storage/changes/server_scripts.h"
#include "storage/values/stream_id.h"

namespace kvorum::storage {

class CommandBuilder {
 public:
  explicit CommandBuilder(ChangeSink& sink) : sink_(sink) {}

  // The database, key and event of the following commands; set by the caller.
  Change change;

  // Words are not copied: they have to last until send().
  void begin(std::initializer_list<std::string_view> words) { words_.assign(words); }
  // For a command that Redis 7.0 lacks. A server skips it if it does not know it.
  void begin_newer(std::string_view command, std::string_view key) {
    for_server() ? begin({"EVAL", kTryScript, "1", key, command}) : begin({command, key});
  }
  void add_all(std::initializer_list<std::string_view> words) {
    words_.insert(words_.end(), words);
  }
  void add(std::string_view word) { words_.push_back(word); }
  // Both format a value as a word that stays valid until send().
  template <typename Number>
  requires std::integral<Number> || std::floating_point<Number> std::string_view text(
      Number number) {
    Digits& digits = next_digits();
    return {digits.data(), std::to_chars(digits.begin(), digits.end(), number).ptr};
  }
  std::string_view text(StreamId id) {
    Digits& digits = next_digits();
    char* const dash = std::to_chars(digits.begin(), digits.begin() + kIdPartBytes, id.ms).ptr;
    *dash = '-';
    return {digits.data(), std::to_chars(dash + 1, digits.end(), id.sequence).ptr};
  }

  [[nodiscard]] bool for_server() const { return sink_.is_server(); }
  [[nodiscard]] size_t words() const { return words_.size(); }
  // Passes the change to the sink. Its command is empty if no word was added.
  void send() {
    change.command = words_;
    sink_.add(change);
    words_.clear();
    used_digits_ = 0;
  }
  void send(std::initializer_list<std::string_view> words) {
    begin(words);
    send();
  }

 private:
  static constexpr size_t kIdPartBytes = 20;
  using Digits = std::array<char, 2 * kIdPartBytes + 1>;

  Digits& next_digits() {
    if (used_digits_ == digits_.size()) digits_.emplace_back();
    return digits_[used_digits_++];
  }

  ChangeSink& sink_;
  std::vector<std::string_view> words_;
  std::deque<Digits> digits_;
  size_t used_digits_ = 0;
};

}  // namespace kvorum::storage
