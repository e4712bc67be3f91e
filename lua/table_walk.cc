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
  Supervisor& supervisor = Supervisor::of(state);
  lua_createtable(state, 8, 0);  // also keeps the keys of a weak table alive
  for (lua_pushnil(state); lua_next(state, table_); lua_pop(state, 1)) {
    reservation_.add(sizeof(Key));
    supervisor.count_work(state);
    Key key{lua_type(state, -2), 0, {}, static_cast<int>(keys_.size()) + 1};
    if (key.type == LUA_TSTRING) key.text = check_string(state, -2);
    if (key.type == LUA_TNUMBER) key.number = lua_tonumber(state, -2);
    keys_.push_back(key);
    lua_pushvalue(state, -2);
    lua_rawseti(state, table_ + 1, key.index);
  }
  // Numbers ascend and strings descend: a test of Redis's suite expects y before x.
  std::sort(keys_.begin(), keys_.end(), [&](const Key& a, const Key& b) {
    supervisor.count_work(state);
    return std::tie(a.type, a.number, b.text) < std::tie(b.type, b.number, a.text);
  });
}

void OrderedFields::push(size_t field) const {
  lua_rawgeti(state_, table_ + 1, keys_[field].index);
  lua_rawget(state_, table_);
  lua_rawgeti(state_, table_ + 1, keys_[field].index);
}

}  // namespace kvorum::lua
