#include "server/commands/scripting/lua_values.h"

#include <charconv>
#include <cstdint>

#include "base/check.h"

namespace kvorum::server {

namespace {

template <class Number>
Number number_in_reply(std::string_view text) {
  Number number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

void push_string_reply(lua_State* state, char type, std::string_view text) {
  if (type == '$') return lua::push_string(state, text);
  lua::push_string(state, text.substr(4));  // after "txt:"
  wrap_in_table(state, "string");
  lua::push_string(state, text.substr(0, 3));
  lua_setfield(state, -2, "format");
  wrap_in_table(state, "verbatim_string");
}

void push_aggregate_reply(lua_State* state, char type, int count, std::string_view& bytes) {
  luaL_checkstack(state, 8, "reply");
  const bool array = type != '%' && type != '~' && type != '|';
  lua_createtable(state, array ? count : 0, array ? 0 : count);
  for (int i = 1; i <= count; ++i) {
    lua::Interpreter::count_work(state, 20);
    push_reply(state, bytes);
    if (array) {
      lua_rawseti(state, -2, i);
      continue;
    }
    if (type == '~') {
      lua_pushboolean(state, true);
    } else {
      push_reply(state, bytes);
    }
    lua_rawset(state, -3);
  }
  if (type == '|') {  // scripts do not see attributes
    lua_pop(state, 1);
    return push_reply(state, bytes);
  }
  if (!array) wrap_in_table(state, type == '~' ? "set" : "map");
}

}  // namespace

bool push_field_of_type(lua_State* state, std::string_view name, int type) {
  lua::push_string(state, name);
  lua_rawget(state, -2);
  if (lua_type(state, -1) == type) return true;
  lua_pop(state, 1);
  return false;
}

void wrap_in_table(lua_State* state, const char* name) {
  lua_createtable(state, 0, 1);
  lua_insert(state, -2);
  lua_setfield(state, -2, name);
}

void push_error_table(lua_State* state, std::string_view text) {
  lua::push_string(state, text);
  wrap_in_table(state, "err");
}

int raise_error_table(lua_State* state, std::string_view text) {
  push_error_table(state, text);
  return lua_error(state);
}

void push_reply(lua_State* state, std::string_view& bytes) {
  const size_t end = bytes.find('\r');
  CHECK(end != std::string_view::npos) << "a command in a script has not answered";
  const char type = bytes[0];
  const std::string_view line = bytes.substr(1, end - 1);
  bytes.remove_prefix(end + 2);
  switch (type) {
    case '+':
    case '(':
      lua::push_string(state, line);
      return wrap_in_table(state, type == '+' ? "ok" : "big_number");
    case '-':
      push_error_table(state, line);
      lua_pushboolean(state, true);
      return lua_setfield(state, -2, kErrorCounted);
    case ':':
      return lua_pushnumber(state, static_cast<double>(number_in_reply<int64_t>(line)));
    case ',':
      lua_pushnumber(state, number_in_reply<double>(line));
      return wrap_in_table(state, "double");
    case '#':
      return lua_pushboolean(state, line == "t");
    case '_':
      return lua_pushnil(state);
  }
  if (line == "-1") return lua_pushboolean(state, false);
  if (type != '$' && type != '=')
    return push_aggregate_reply(state, type, number_in_reply<int>(line), bytes);
  const auto size = number_in_reply<size_t>(line);
  push_string_reply(state, type, bytes.substr(0, size));
  bytes.remove_prefix(size + 2);
}

}  // namespace kvorum::server
