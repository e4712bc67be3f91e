// `cjson`: its settings, and limits around lua-cjson's decoder. Each function has three upvalues: a
// JsonInstance, lua-cjson's table, which scripts never see, and the DecoderSettings of that table.
#include <algorithm>
#include <climits>
#include <cstdint>
#include <new>

#include "base/long_work.h"
#include "lua/json_arrays.h"
#include "lua/json_encoder.h"
#include "lua/libraries.h"
#include "lua/stack.h"
#include "lua/supervisor.h"

extern "C" int luaopen_cjson(lua_State* state);

namespace kvorum::lua {
namespace {

// The decoder cannot be stopped, and keeps sizes in an int.
constexpr size_t kMaxJsonBytes = size_t{64} << 20;
constexpr int kMaxDecodedDepth = 2000;

struct JsonInstance {
  bool shared = false;  // the global one: each script finds the default settings
  uint64_t run_number = 0;
  JsonSettings settings{};
};

struct DecoderSettings {
  int max_depth = 0;  // 0: not known
  int invalid_numbers = 0;
  bool operator==(const DecoderSettings&) const = default;
};

JsonSettings& json_settings(lua_State* state) {
  auto& instance = *static_cast<JsonInstance*>(lua_touserdata(state, lua_upvalueindex(1)));
  const uint64_t run_number = Supervisor::of(state).run_number();
  if (instance.shared && instance.run_number != run_number) instance = {true, run_number};
  return instance.settings;
}

int cjson_encode(lua_State* state) {
  luaL_argcheck(state, lua_gettop(state) == 1, 1, "expected 1 argument");
  encode_json(state, json_settings(state));
  return 1;
}

void configure_decoder(lua_State* state, const JsonSettings& settings) {
  auto& present = *static_cast<DecoderSettings*>(lua_touserdata(state, lua_upvalueindex(3)));
  const DecoderSettings wanted = {std::min(settings.decode_max_depth, kMaxDecodedDepth),
                                  settings.decode_invalid_numbers};
  if (present == wanted) return;
  present = {};  // the script may be stopped in between
  lua_getfield(state, lua_upvalueindex(2), "decode_max_depth");
  lua_pushinteger(state, wanted.max_depth);
  lua_call(state, 1, 0);
  lua_getfield(state, lua_upvalueindex(2), "decode_invalid_numbers");
  lua_pushboolean(state, wanted.invalid_numbers);
  lua_call(state, 1, 0);
  present = wanted;
}

// The decoder leaks a copy of the text if Lua runs out of memory or stack under it. So both are
// secured beforehand, for the most that such a text can need.
void push_decoded(lua_State* state, int text_index) {
  const std::string_view text = check_string(state, text_index);
  size_t tables = 0;
  size_t separators = 0;
  base::in_stretches(text, [&](std::string_view piece) {
    for (const char c : piece) {
      tables += c == '[' || c == '{';
      separators += c == ',' || c == ':';
    }
  });
  const int depth = static_cast<int>(std::min<size_t>(tables, kMaxDecodedDepth));
  luaL_checkstack(state, 2 * depth + 2 * LUA_MINSTACK, "too many nested data structures");
  configure_decoder(state, json_settings(state));
  Supervisor& supervisor = Supervisor::of(state);
  supervisor.count_work(state, text.size());
  lua_getfield(state, lua_upvalueindex(2), "decode");
  lua_pushvalue(state, text_index);
  const size_t at_most = 2 * text.size() + 128 * tables + 64 * separators;
  if (supervisor.call_with_memory(state, 1, 1, at_most) != 0)
    fail(state, "%s", lua_tostring(state, -1));
}

int cjson_decode(lua_State* state) {
  luaL_argcheck(state, lua_gettop(state) == 1, 1, "expected 1 argument");
  const std::string_view text = check_string(state, 1);
  luaL_argcheck(state, text.size() <= kMaxJsonBytes, 1, "longer than 64 MiB");
  push_decoded(state, 1);  // errors name places in the script's own text
  if (json_settings(state).decode_array_with_array_mt == JsonSettings::kOff) return 1;
  const bool padded = push_with_padded_arrays(state, text);
  if (padded) {
    lua_replace(state, 2);
    push_decoded(state, 2);
  }
  mark_arrays(state, padded);
  return 1;
}

void expect_settings(lua_State* state, int count) {
  luaL_argcheck(state, lua_gettop(state) <= count, count + 1, "found too many arguments");
  lua_settop(state, count);
}

// These two change a setting unless the argument is nil, and push it.
void update_integer(lua_State* state, int argument, int& setting, int least, int most) {
  const lua_Integer value = luaL_optinteger(state, argument, setting);
  if (value < least || value > most) {
    luaL_argerror(state, 1,
                  lua_pushfstring(state, "expected integer between %d and %d", least, most));
  }
  setting = static_cast<int>(value);
  lua_pushinteger(state, setting);
}

void update_choice(lua_State* state, int& setting, bool may_be_null) {
  const char* const names[] = {"off", "on", may_be_null ? "null" : nullptr, nullptr};
  setting = lua_isboolean(state, 1) ? lua_toboolean(state, 1)
                                    : luaL_checkoption(state, 1, names[setting], names);
  if (setting == JsonSettings::kNull) return lua_pushliteral(state, "null");
  lua_pushboolean(state, setting);
}

template <int JsonSettings::*kSetting, int kMost = INT_MAX>
int integer_setting(lua_State* state) {
  expect_settings(state, 1);
  update_integer(state, 1, json_settings(state).*kSetting, 1, kMost);
  return 1;
}

template <int JsonSettings::*kSetting, bool kMayBeNull = false>
int choice_setting(lua_State* state) {
  expect_settings(state, 1);
  update_choice(state, json_settings(state).*kSetting, kMayBeNull);
  return 1;
}

int sparse_array_settings(lua_State* state) {
  expect_settings(state, 3);
  JsonSettings& settings = json_settings(state);
  update_choice(state, settings.sparse_convert, false);
  update_integer(state, 2, settings.sparse_ratio, 0, INT_MAX);
  update_integer(state, 3, settings.sparse_safe, 0, INT_MAX);
  return 3;
}

int cjson_new(lua_State* state);

// Pops lua-cjson's table and its DecoderSettings, and fills the table below them.
void fill_json_instance(lua_State* state, bool shared) {
  static constexpr luaL_Reg kFunctions[] = {
      {"decode", cjson_decode},
      {"decode_array_with_array_mt", choice_setting<&JsonSettings::decode_array_with_array_mt>},
      {"decode_invalid_numbers", choice_setting<&JsonSettings::decode_invalid_numbers>},
      {"decode_max_depth", integer_setting<&JsonSettings::decode_max_depth>},
      {"encode", cjson_encode},
      {"encode_invalid_numbers", choice_setting<&JsonSettings::encode_invalid_numbers, true>},
      {"encode_keep_buffer", choice_setting<&JsonSettings::encode_keep_buffer>},
      {"encode_max_depth", integer_setting<&JsonSettings::encode_max_depth>},
      {"encode_number_precision", integer_setting<&JsonSettings::encode_number_precision, 14>},
      {"encode_sparse_array", sparse_array_settings},
      {"new", cjson_new},
      {nullptr, nullptr}};
  for (const char* name : {"null", "_NAME", "_VERSION"}) {
    lua_getfield(state, -2, name);
    lua_setfield(state, -4, name);
  }
  new (lua_newuserdata(state, sizeof(JsonInstance))) JsonInstance{shared};
  lua_insert(state, -3);
  luaL_setfuncs(state, kFunctions, 3);
}

int cjson_new(lua_State* state) {
  lua_newtable(state);
  lua_pushvalue(state, lua_upvalueindex(2));
  lua_pushvalue(state, lua_upvalueindex(3));
  fill_json_instance(state, false);
  return 1;
}

}  // namespace

void fill_cjson(lua_State* state) {
  lua_pushcfunction(state, luaopen_cjson);
  lua_call(state, 0, 1);
  new (lua_newuserdata(state, sizeof(DecoderSettings))) DecoderSettings;
  fill_json_instance(state, true);
}

}  // namespace kvorum::lua
