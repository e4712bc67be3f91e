// A string that a library function builds. Its bytes count as the script's memory and its growth as
// the script's work, so every method that adds may stop the script.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

#include "base/long_work.h"
#include "lua/stack.h"
#include "lua/supervisor.h"

namespace kvorum::lua {

class Buffer {
 public:
  explicit Buffer(lua_State* state)
      : state_(state), supervisor_(Supervisor::of(state)), reservation_(state) {}

  [[gnu::always_inline]] void add(std::string_view bytes) {
    if (bytes.size() > tail_.size() - tail_size_) move_tail();
    if (bytes.size() > tail_.size()) {
      add_to_head(bytes);
    } else {
      std::copy(bytes.begin(), bytes.end(), tail_.begin() + tail_size_);
      tail_size_ += bytes.size();
    }
    supervisor_.count_work(state_, 1 + bytes.size() / 16);
  }
  [[gnu::always_inline]] void add(char byte) {
    if (tail_size_ == tail_.size()) move_tail();
    tail_[tail_size_++] = byte;
    supervisor_.count_work(state_);
  }

  // Valid until the next add().
  [[nodiscard]] std::string_view view() {
    if (head_.empty()) return {tail_.data(), tail_size_};
    move_tail();
    return head_;
  }
  [[nodiscard]] size_t size() const { return head_.size() + tail_size_; }
  void push() { push_string(state_, view()); }

 private:
  [[gnu::noinline]] void add_to_head(std::string_view bytes) {
    reservation_.add(bytes.size());
    base::append_long(head_, bytes);
  }
  void move_tail() { add_to_head({tail_.data(), std::exchange(tail_size_, 0)}); }

  lua_State* const state_;
  Supervisor& supervisor_;
  Reservation reservation_;
  std::string head_;
  // Most pieces have a few bytes, and most strings fit in here without an allocation.
  std::array<char, 512> tail_;
  size_t tail_size_ = 0;
};

}  // namespace kvorum::lua
