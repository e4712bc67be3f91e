#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <climits>
#include <string>
#include <string_view>

#include "lua/interpreter.h"

namespace kvorum::lua {

class LuaTest : public testing::Test {
 protected:
  static constexpr size_t kLimit = size_t{8} << 20;

  // The script's result or error as text, "<stopped>" or "<out of memory>".
  std::string run(std::string_view source) {
    const Outcome compiled = lua_.compile(source, "@user_script");
    return take_result(compiled == Outcome::kOk ? lua_.call(0, 1) : compiled);
  }

  std::string take_result(Outcome outcome) {
    EXPECT_EQ(lua_gettop(state_), 1);
    std::string text = lua_isstring(state_, 1) ? lua_tostring(state_, 1) : luaL_typename(state_, 1);
    lua_settop(state_, 0);
    if (outcome == Outcome::kStopped) return "<stopped>";
    return outcome == Outcome::kOutOfMemory ? "<out of memory>" : text;
  }

  int checks_left_ = INT_MAX;  // only one check says stop
  Interpreter lua_{kLimit, [this] { return --checks_left_ != 0; }};
  lua_State* const state_ = lua_.state();
};

}  // namespace kvorum::lua
