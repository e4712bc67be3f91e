// Our pattern matcher gives what LuaJIT's own gives.
#include <memory>
#include <string>

#include "tests/unit/lua/fixture.h"

namespace kvorum::lua {
namespace {

// Returns a line for each drawn case. Its generator is its own, as math.random differs.
constexpr const char* kDrawnCases = R"(
  local seed = ...
  local function below(n)
    seed = seed * 16807 % 2147483647
    return seed % n
  end
  local function draw(pieces, most)
    local text = ''
    for i = 1, below(most + 1) do text = text .. pieces[1 + below(#pieces)] end
    return text
  end
  local function shown(succeeded, ...)
    local line = ''
    for i = 1, select('#', ...) do line = line .. '<' .. tostring((select(i, ...))) .. '>' end
    return succeeded and line or 'error'
  end
  local parts = {'a', 'b', '1', '.', '%a', '%D', '%s', '%p', '%.', '%', '*', '+', '-', '?', '*',
                 '+', '(', ')', '()', '(a*)', '(.-)', '(%w+)', '%1', '%2', '[ab]', '[^a]',
                 '[a-c1]', '[%d-]', '[]a]', '[', ']', '^', '$', '%b()', '%baa', '%f[%w]', '%f[^a]',
                 '\200'}
  local letters = {'a', 'a', 'b', 'c', '1', ' ', '.', '(', ')', ']', '-', '\200'}
  local lines = {}
  for i = 1, 2000 do
    local pattern, subject = draw(parts, 6), draw(letters, 10)
    if i % 4 == 0 then  -- too long for the cache
      local at = below(#pattern + 1)
      pattern = pattern:sub(1, at) .. '[' .. ('z'):rep(300) .. ']?' .. pattern:sub(at + 1)
    end
    lines[i] = pattern .. ' in ' .. subject .. ': ' ..
               shown(pcall(string.match, subject, pattern)) .. ' ' ..
               shown(pcall(string.gsub, subject, pattern, '{%1}'))
  end
  return table.concat(lines, '\n')
)";

TEST_F(LuaTest, DrawnPatternsMatchAsInLuaJit) {
  const std::unique_ptr<lua_State, void (*)(lua_State*)> plain(luaL_newstate(), lua_close);
  luaL_openlibs(plain.get());
  for (int seed = 1; seed <= 20; ++seed) {
    const std::string source =
        std::string("return (function(...)") + kDrawnCases + "end)(" + std::to_string(seed) + ")";
    ASSERT_EQ(luaL_dostring(plain.get(), source.c_str()), 0) << lua_tostring(plain.get(), -1);
    ASSERT_EQ(run(source), std::string(lua_tostring(plain.get(), -1))) << "seed " << seed;
    lua_pop(plain.get(), 1);
  }
}

TEST_F(LuaTest, ALongPatternCostsOnlyWhatItsMatchReaches) {
  EXPECT_EQ(
      run("local p = '^' .. ('a'):rep(1e6) for i = 1, 1000 do assert(not ('b'):match(p)) end"),
      "nil");
  EXPECT_LT(lua_.instructions_run(), 200'000u);
  EXPECT_EQ(run("return #('a'):rep(1e4):match(('a'):rep(1e4))"), "10000");
}

TEST_F(LuaTest, APatternOutlastsThoseThatItsReplacementFunctionUses) {
  EXPECT_EQ(run(R"(
    return (('a1 b2 c3'):gsub('[%a](%d)', function(digit)
      for i = 1, 1000 do assert(tostring(i):find('^[' .. i .. ']+$')) end
      return digit
    end)))"),
            "1 2 3");
}

}  // namespace
}  // namespace kvorum::lua
