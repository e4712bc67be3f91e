#include "lua/table_walk.h"

#include <algorithm>
#include <climits>
#include <cmath>
#include <tuple>

#include "lua/stack.h"

namespace kvorum::lua {

std::optional<ArrayShape> array_shape(lua_State* state) {
  Supervisor& supervisor = Supervisor::of(state);
  ArrayShape shape;
  for (lua_pushnil(state); lua_next(state, -2); lua_pop(state, 1)) {
    supervisor.count_work(state);
    const double key = lua_type(state, -2) == LUA_TNUMBER ? lua_tonumber(state, -2) : 0;
    if (key < 1 || key >= INT_MAX || key != std::floor(key)) {
      lua_pop(state, 2);
      return std::nullopt;
    }
    ++shape.elements;
    shape.last_index = std::max(shape.last_index, static_cast<int>(key));
  }
  return shape;
}

OrderedFields::OrderedFields(lua_State* state)
    : state_(state), table_(lua_gettop(state)), reservation_(state) {
  // The stack is quicker than a list, but has only 8,000 slots for all nested tables.
  const bool has_room = table_ < 1000 && lua_checkstack(state, 2 * kFewFields + 5);
  on_stack_ = has_room ? kFewFields : 0;
  keys_.reserve(kFewFields);
  Supervisor& supervisor = Supervisor::of(state);
  for (lua_pushnil(state); lua_next(state, table_);) {
    reservation_.add(sizeof(Key));
    supervisor.count_work(state);
    Key key{lua_type(state, -2), static_cast<int>(keys_.size()), 0, {}};
    if (key.type == LUA_TSTRING) key.text = check_string(state, -2);
    if (key.type == LUA_TNUMBER) key.number = lua_tonumber(state, -2);
    keys_.push_back(key);
    if (key.index < on_stack_) {
      lua_pushvalue(state, -2);
      continue;
    }
    if (key.index == on_stack_) {
      lua_newtable(state);
      lua_insert(state, -3);
    }
    lua_pop(state, 1);
    lua_pushvalue(state, -1);
    lua_rawseti(state, -3, key.index - on_stack_ + 1);
  }
  // Numbers ascend and strings descend: a test of Redis's suite expects y before x.
  std::sort(keys_.begin(), keys_.end(), [&](const Key& a, const Key& b) {
    supervisor.count_work(state);
    return std::tie(a.type, a.number, b.text) < std::tie(b.type, b.number, a.text);
  });
}

void OrderedFields::push_key(size_t field) const {
  const int index = keys_[field].index;
  if (index < on_stack_) return lua_pushvalue(state_, key_slot(index));
  lua_rawgeti(state_, list_slot(), index - on_stack_ + 1);
}

void OrderedFields::push(size_t field) const {
  if (const int index = keys_[field].index; index < on_stack_) {
    lua_pushvalue(state_, key_slot(index) + 1);
  } else {
    push_key(field);
    lua_rawget(state_, table_);
  }
  push_key(field);
}

void OrderedFields::replace_by_list_of_keys() const {
  lua_createtable(state_, static_cast<int>(size()), 0);
  for (size_t i = 0; i < size(); ++i) {
    push_key(i);
    lua_rawseti(state_, -2, static_cast<int>(i) + 1);
  }
  lua_insert(state_, table_ + 1);
  lua_settop(state_, table_ + 1);
}

}  // namespace kvorum::lua
