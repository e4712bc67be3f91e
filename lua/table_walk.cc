#include "lua/table_walk.h"

#include <algorithm>
#include <bit>
#include <climits>
#include <cmath>

#include "lua/stack.h"

namespace kvorum::lua {
namespace {

// Where Lua 5.1 puts a short key. Ordered by this, fields are in the order that they have in Redis
// unless their keys collide.
uint32_t slot_in_lua51(std::string_view key, size_t fields) {
  auto hash = static_cast<uint32_t>(key.size());
  for (size_t i = std::min<size_t>(key.size(), 32); i > 0; --i) {
    hash ^= (hash << 5) + (hash >> 2) + static_cast<unsigned char>(key[i - 1]);
  }
  return hash % std::bit_ceil(fields);
}

}  // namespace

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
    if (key.type == LUA_TNUMBER) key.rank = lua_tonumber(state, -2);
    keys_.push_back(key);
    lua_pushvalue(state, -2);
    lua_rawseti(state, table_ + 1, key.index);
  }
  for (Key& key : keys_) {
    supervisor.count_work(state);
    if (key.type == LUA_TSTRING) key.rank = slot_in_lua51(key.text, keys_.size());
  }
  std::sort(keys_.begin(), keys_.end(), [&](const Key& a, const Key& b) {
    supervisor.count_work(state);
    return a < b;
  });
}

void OrderedFields::push(size_t field) const {
  lua_rawgeti(state_, table_ + 1, keys_[field].index);
  lua_rawget(state_, table_);
  lua_rawgeti(state_, table_ + 1, keys_[field].index);
}

}  // namespace kvorum::lua
