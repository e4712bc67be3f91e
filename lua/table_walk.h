// What the encoders of cjson and cmsgpack need to know about the table on top of the stack.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "lua/supervisor.h"

namespace kvorum::lua {

struct ArrayShape {
  int elements = 0;
  int last_index = 0;
};
// Nothing unless all keys are positive integers.
[[nodiscard]] std::optional<ArrayShape> array_shape(lua_State* state);

// The fields in an order that depends only on their keys. LuaJIT's own order is random, and scripts
// rely on equal tables having equal encodings: to remove from a set what they added earlier, say.
class OrderedFields {
 public:
  // Keeps one value on the stack, which the caller pops when it is done.
  explicit OrderedFields(lua_State* state);

  [[nodiscard]] size_t size() const { return keys_.size(); }
  // Pushes the value, then the key.
  void push(size_t field) const;

 private:
  struct Key {
    int type;
    double number;
    std::string_view text;
    int index;  // in the list of keys on the stack
  };

  lua_State* const state_;
  const int table_;
  Reservation reservation_;
  std::vector<Key> keys_;
};

}  // namespace kvorum::lua
