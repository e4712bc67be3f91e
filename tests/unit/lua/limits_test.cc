// Scripts that try to take more time or memory than they are given.
#include "base/long_work.h"
#include "tests/unit/lua/fixture.h"

namespace kvorum::lua {
namespace {

using Limits = LuaTest;

TEST_F(Limits, StopCannotBeCaught) {
  for (const std::string source :
       {"spin()", "return pcall(spin)", "while true do pcall(spin) end", "xpcall(spin, spin)",
        "xpcall(error, spin)", "coroutine.wrap(spin)()",
        "while true do coroutine.resume(coroutine.create(spin)) end",
        "while true do load(spin) end", "local function f() return f() end f()",
        "::again:: goto again"}) {
    checks_left_ = 3;
    EXPECT_EQ(run("local function spin() while true do end end " + source), "<stopped>") << source;
    EXPECT_EQ(run("return 1"), "1");
  }
}

TEST_F(Limits, ScriptsHaveNoFinalizers) {
  EXPECT_EQ(
      run("local n = 0 setmetatable({}, {__gc = function() n = 1 end}) collectgarbage() return n"),
      "0");
}

TEST_F(Limits, FunctionOfTheEmbedderCanStop) {
  lua_pushcfunction(state_, [](lua_State* state) -> int { Interpreter::stop(state); });
  lua_.set_global("stop");
  EXPECT_EQ(run("pcall(stop) while true do end"), "<stopped>");
}

TEST_F(Limits, SortingGivesWhatAComparisonFunctionGives) {
  for (const std::string list :
       {"{}", "{3, -1/0, 2.5, 1/0, 3, 0}", "{0, -1/(1/0), 1, 0, -1/(1/0)}", "{2, 0/0, 1}",
        "{'10', '9'}", "{2, 1, '3'}", "{'b', 'a', 1}",
        "{'b', '', '\\200', 'a\\0b', 'a', 'B', 'a\\0', 'b'}", "{'b', ('a'):rep(300), 'a'}"}) {
    const auto sorted_by = [&](const char* function) {
      return run("local t = " + list + " return tostring((pcall(table.sort, t, " + function +
                 "))) .. table.concat(t, ' ')");
    };
    EXPECT_EQ(sorted_by("nil"), sorted_by("function(a, b) return a < b end")) << list;
  }
  EXPECT_EQ(run("local t = {3, 1, 2} table.sort(t) return table.concat(t)"), "123");
}

TEST_F(Limits, LibraryFunctionsCanBeStoppedAndKeepTheNodeAlive) {
  for (const char* source :
       {"('a'):rep(99):find(('a*'):rep(30) .. 'b')", "('a'):rep(99):match(('.-'):rep(30) .. 'b')",
        "('a'):rep(1e6):find('^[' .. ('b'):rep(1e5) .. 'a]*')", "('('):rep(1e5):gsub('%b()', '')",
        "('a'):rep(1e5):gmatch('[ab]*c')()", "table.insert({}, -2^31, 1)",
        "table.sort(cjson.decode('[' .. ('1,'):rep(5e4) .. '1]'))", "load(math.random)",
        "loadstring('return a' .. (' or a'):rep(1e5))",
        "cjson.encode_sparse_array(false, 0) cjson.encode({[2^30] = 1})",
        "local t = {} for i = 1, 40 do t = {t, t} end cjson.encode(t)",
        "local t = {} for i = 1, 9 do t[i] = t end cmsgpack.pack(t)"}) {
    int beats = 0;
    const base::KeepAlive keep_alive([&] { ++beats; });
    checks_left_ = 50;
    EXPECT_EQ(run(source), "<stopped>") << source;
    EXPECT_GE(beats, 50);
  }
  EXPECT_EQ(run("for i = 1, 1000 do string.rep('', 2^31 - 1) end"), "nil");
}

// A stored library has to load within the same number of instructions as when it was stored.
TEST_F(Limits, OnlyThePartOfASetThatIsLookedAtCountsAsWork) {
  EXPECT_EQ(run("return #('a'):rep(1e5):match('[a' .. ('b'):rep(100) .. ']*')"), "100000");
  EXPECT_LT(lua_.instructions_run(), 300'000u);
}

TEST_F(Limits, ChecksAreMoreFrequentWhenStringsCanBeLong) {
  checks_left_ = 5;
  EXPECT_EQ(run("for i = 1, 5000 do end"), "nil");
  const std::string text(kLimit / 2, 'a');
  lua_pushstring(state_, text.c_str());
  lua_.set_global("text");
  EXPECT_EQ(run("for i = 1, 5000 do end"), "<stopped>");
}

// Arithmetic reads both operands at about a nanosecond for each byte, and nothing counts that.
TEST_F(Limits, ArithmeticOnLongStringsKeepsTheNodeAliveEvery128MiB) {
  std::string sums;
  for (int i = 0; i < 100; ++i) sums += "a = s + s ";
  for (const int bytes : {16'000, 60'000, 1'000'000}) {
    lua_pushstring(state_, std::string(bytes, '0').c_str());
    lua_.set_global("digits");
    const int rounds = (128 << 20) / (200 * bytes) + 1;
    const std::string loop = "for i = 1, " + std::to_string(rounds) + " do " + sums + "end";
    ASSERT_EQ(lua_.compile("local s, a = digits " + loop, "@user_script"), Outcome::kOk);
    int beats = 0;
    const base::KeepAlive keep_alive([&] { ++beats; });
    EXPECT_EQ(take_result(lua_.call(0, 1)), "nil");
    EXPECT_GE(beats, 1) << bytes;
  }
}

TEST_F(Limits, ConvertingLongArgumentsCanBeStopped) {
  lua_pushstring(state_, std::string(1 << 20, '0').c_str());
  lua_.set_global("s");
  for (const std::string call : {"bit.bor(", "bit.band(", "bit.bxor(", "math.max(", "string.char(",
                                 "struct.pack('bbb', ", "('%d%f%x'):format("}) {
    checks_left_ = 2;
    EXPECT_EQ(run(call + "s, s, s)"), "<stopped>") << call;
  }
}

TEST_F(Limits, SmallObjectsDoNotMakeChecksMoreFrequent) {
  checks_left_ = 50;
  EXPECT_EQ(run("local t for i = 1, 5e4 do t = {t} end for i = 1, 1e5 do end"), "nil");
}

TEST_F(Limits, MemoryIsBoundedAndGivenBack) {
  for (const std::string source :
       {"local t while true do t = {t} end", "local t = {} for i = 1, 1e9 do t[i] = i end",
        "local t = {} for i = 1, 1e9 do t[-i] = i end", "while true do s = s .. s end",
        "s:rep(2^30)", "loadstring('local s = ... return s' .. ('..s'):rep(150))(s)",
        "s:gsub('.', s)", "table.concat(many)", "('%s'):rep(999):format(unpack(many))",
        "cjson.encode(many)", "cmsgpack.pack(many)", "struct.pack(('s'):rep(999), unpack(many))",
        "cjson.decode('[' .. ('[],'):rep(3e5) .. '1]')",
        "cmsgpack.unpack('\\221\\1\\0\\0\\0' .. ('\\144'):rep(1e6))",
        "error(load(function() return s end))"}) {
    EXPECT_EQ(run("local s, many = ('a'):rep(1e6), {} for i = 1, 999 do many[i] = s end "
                  "pcall(function() local _; " +
                  source + " end)"),
              "<out of memory>")
        << source;
    EXPECT_LT(lua_.memory_used(), kLimit / 16) << source;
  }
  EXPECT_EQ(lua_.memory_used() / 1024, static_cast<size_t>(lua_gc(state_, LUA_GCCOUNT, 0)));
}

// An instruction allocates while LuaJIT's top of the stack is still that of the last C function.
// The error must not be written there, where a frame may begin by now.
TEST_F(Limits, RefusedAllocationLeavesTheFramesIntact) {
  lua_.set_memory_limit(size_t{1} << 20);
  std::string concatenation = "s";
  for (int i = 0; i < 50; ++i) concatenation += "..s";
  std::string locals;
  for (int i = 0; i < 12; ++i, locals += " local a") {
    EXPECT_EQ(run("local s = ('a'):rep(1e5) local function f() return " + concatenation +
                  " end local function g() f() end rawget(_G, 1)" + locals + " g()"),
              "<out of memory>");
  }
}

TEST_F(Limits, GarbageDoesNotCount) {
  EXPECT_EQ(run(R"(
    local s, kept = ('a'):rep(1e5), {}
    for i = 1, 1000 do kept[i % 70] = s .. i end
    return #kept)"),
            "69");
}

}  // namespace
}  // namespace kvorum::lua
