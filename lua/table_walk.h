// What pairs() and the encoders need to know about the table on top of the stack.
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
  // Keeps values on the stack until pop(): the first fields, and a list of the other keys.
  explicit OrderedFields(lua_State* state);

  [[nodiscard]] size_t size() const { return keys_.size(); }
  // Pushes the value, then the key.
  void push(size_t field) const;
  // Leaves the table on top of the stack.
  void pop() const { lua_settop(state_, table_); }
  // In place of pop(): leaves the table, and above it a list of the keys.
  void replace_by_list_of_keys() const;

 private:
  void push_key(size_t field) const;
  // The stack: the table, key, value, key, value ..., and the list if there are more fields.
  [[nodiscard]] int key_slot(int index) const { return table_ + 2 * index + 1; }
  [[nodiscard]] int list_slot() const { return key_slot(on_stack_); }

  static constexpr int kFewFields = 16;
  struct Key {
    int type;
    int index;  // in LuaJIT's order
    double number;
    std::string_view text;
  };

  lua_State* const state_;
  const int table_;
  Reservation reservation_;
  int on_stack_ = 0;  // so many fields at most
  std::vector<Key> keys_;
};

}  // namespace kvorum::lua
