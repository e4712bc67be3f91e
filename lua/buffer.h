// A string that a library function builds. Its bytes count as the script's memory and its growth as
// the script's work, so every method that adds may stop the script.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "base/long_work.h"
#include "lua/stack.h"
#include "lua/supervisor.h"

namespace kvorum::lua {

class Buffer {
 public:
  explicit Buffer(lua_State* state)
      : state_(state), supervisor_(Supervisor::of(state)), reservation_(state) {}

  void add(std::string_view bytes) {
    reservation_.add(bytes.size());
    base::append_long(bytes_, bytes);
    supervisor_.count_work(state_, 1 + bytes.size() / 16);
  }
  void add(char byte) { add({&byte, 1}); }

  [[nodiscard]] std::string_view view() const { return bytes_; }
  [[nodiscard]] size_t size() const { return bytes_.size(); }
  void push() const { push_string(state_, bytes_); }

 private:
  lua_State* const state_;
  Supervisor& supervisor_;
  Reservation reservation_;
  std::string bytes_;
};

}  // namespace kvorum::lua
