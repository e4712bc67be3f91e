// Scripts that try to get out of the sandbox, or to change what the next script sees.
#include "tests/unit/lua/fixture.h"

namespace kvorum::lua {
namespace {

using testing::HasSubstr;
using Sandbox = LuaTest;

// CVE-2022-0543 (package), CVE-2025-46818 (getfenv, setfenv, newproxy)
TEST_F(Sandbox, HasOnlyTheseGlobals) {
  EXPECT_EQ(run("local t = {} for k in pairs(_G) do t[#t + 1] = k end table.sort(t) return "
                "table.concat(t, ' ')"),
            "_G _VERSION assert bit cjson cmsgpack collectgarbage coroutine error gcinfo "
            "getmetatable ipairs load loadstring math next pairs pcall rawequal rawget rawset "
            "select setmetatable string struct table tonumber tostring type unpack xpcall");
  for (const char* source : {"return getfenv", "return loadstring('return getfenv')()",
                             "coroutine.wrap(function() loadstring('return getfenv')() end)()"}) {
    EXPECT_THAT(run(source),
                HasSubstr("Script attempted to access nonexistent global variable 'getfenv'"));
  }
  EXPECT_EQ(run("return table.move"), "nil");
}

// CVE-2022-24735, CVE-2022-24736, CVE-2025-46818
TEST_F(Sandbox, EveryReachableTableIsReadOnly) {
  EXPECT_EQ(run(R"(
    local writes = {
      function(t) t.new = 1 end,
      function(t) t[next(t) or 1] = nil end,
      function(t) rawset(t, 'new', 1) end,
      function(t) setmetatable(t, nil) end,
      function(t) setmetatable({}, {__newindex = t}).new = 1 end,
      function(t) table.insert(t, 1) end,
      table.remove, table.sort}
    local seen, tables = {}, 0
    local function visit(value)
      if value == nil or seen[value] then return end
      seen[value] = true
      visit(getmetatable(value))
      if type(value) ~= 'table' then return end
      tables = tables + 1
      for _, write in ipairs(writes) do
        assert(select(2, pcall(write, value)):find('Attempt to modify a readonly table'))
      end
      visit(select(2, pairs(value)))
      for _, field in pairs(value) do visit(field) end
    end
    visit(_G)
    return tables)"),
            "11");
  EXPECT_EQ(run("a = 1"), "user_script:1: Attempt to modify a readonly table");
  EXPECT_THAT(run("setmetatable('', {})"), HasSubstr("table expected"));
}

TEST_F(Sandbox, SettingsEndWithTheScript) {
  EXPECT_EQ(run("cjson.encode_number_precision(2) return cjson.encode(1.234)"), "1.2");
  EXPECT_THAT(run("cjson.decode_max_depth(1) cjson.decode('[[1]]')"), HasSubstr("too many nested"));
  EXPECT_EQ(run("return cjson.encode(cjson.decode('[[1.234]]'))"), "[[1.234]]");
  run("collectgarbage('stop')");
  EXPECT_EQ(lua_gc(state_, LUA_GCISRUNNING, 0), 1);
}

TEST_F(Sandbox, RefusesBytecode) {
  ASSERT_EQ(lua_.compile("return string.dump(function() end)", "@a"), Outcome::kOk);
  ASSERT_EQ(lua_.call(0, 1), Outcome::kOk);
  EXPECT_EQ(lua_.compile({lua_tostring(state_, 1), lua_objlen(state_, 1)}, "@b"), Outcome::kError);
  lua_settop(state_, 1);
  lua_.set_global("code");
  EXPECT_EQ(run("return loadstring(code, 'c', 'b')"), "nil");
  EXPECT_EQ(run("return loadstring('#\\n' .. code)"), "nil");
  EXPECT_EQ(run("return load(code:gmatch('.'))"), "nil");
}

TEST_F(Sandbox, RefusesLiteralsOfTheForeignFunctionInterface) {
  for (const std::string literal :
       {"1LL", "0x1ull", "1llu", "1i", ".5I", "1e+1i", "--'\r1i", "'\\\\', 1i"}) {
    EXPECT_THAT(run("return " + literal), HasSubstr("malformed number")) << literal;
  }
  EXPECT_THAT(run("#'\nreturn 1i"), HasSubstr("unexpected symbol"));
}

TEST_F(Sandbox, SurvivesKnownOverflows) {
  // CVE-2025-46817
  EXPECT_THAT(run("unpack({}, -2^31, 2^31 - 1)"), HasSubstr("too many results"));
  EXPECT_THAT(run("unpack({}, 0, 2^31 - 1)"), HasSubstr("too many results"));
  // CVE-2024-31449
  EXPECT_EQ(run("return bit.tohex(65535, -2^31)"), "0000FFFF");
  // CVE-2025-46819
  EXPECT_EQ(run("local e = ('='):rep(1e5) return loadstring('return ['..e..'[x]'..e..']')()"), "x");
  EXPECT_EQ(run("return loadstring('return [' .. ('='):rep(1e5))"), "nil");
  // CVE-2015-8080, CVE-2018-11219, CVE-2020-14147
  EXPECT_THAT(run("struct.pack('>I2147483648', 1)"), HasSubstr("integral size overflow"));
  EXPECT_THAT(run("struct.unpack('bc0', '\\255')"), HasSubstr("data string too short"));
  EXPECT_THAT(run("struct.unpack('f', 'abcd', -3)"), HasSubstr("offset must be 1 or greater"));
  // CVE-2018-11218
  EXPECT_EQ(run("return #cmsgpack.pack(unpack({}, 1, 7000))"), "7000");
  EXPECT_THAT(run("cmsgpack.unpack(('a'):rep(1e5))"), HasSubstr("too many return values"));
  // CVE-2022-24834
  EXPECT_THAT(run("cmsgpack.unpack('\\219\\255\\255\\255\\255')"), HasSubstr("Missing bytes"));
  lua_.set_memory_limit(size_t{1} << 30);
  EXPECT_THAT(run("cjson.decode((' '):rep(2^26 + 1))"), HasSubstr("longer than 64 MiB"));
}

// CVE-2025-49844
TEST_F(Sandbox, CollectingGarbageWhileLoadingKeepsTheChunkName) {
  EXPECT_EQ(run(R"(
    local pieces = ('error "x"'):gmatch('.')
    load(function() collectgarbage() return pieces() end)())"),
            "(load):1: x");
}

TEST_F(Sandbox, DeepRecursionIsAnError) {
  for (const std::string body :
       {"f()", "error(select(2, pcall(f)), 0)", "('a'):gsub('.', f)",
        "('a'):gsub('.', setmetatable({}, {__index = f}))", "table.sort({1, 2}, f)",
        "coroutine.wrap(f)()", "error(select(2, coroutine.resume(coroutine.create(f))), 0)",
        "error(select(2, load(f)), 0)", "tostring(setmetatable({}, {__tostring = tostring}))",
        "cmsgpack.unpack(('\\145'):rep(1e6))"}) {
    EXPECT_THAT(run("local function f() " + body + " end f()"), HasSubstr("stack overflow"))
        << body;
  }
  EXPECT_THAT(run("return " + std::string(100'000, '(')), HasSubstr("too many syntax levels"));
  EXPECT_THAT(run("(''):find(('a?'):rep(1e5))"), HasSubstr("pattern too complex"));
  EXPECT_THAT(run("cjson.decode_max_depth(1e9) cjson.decode(('['):rep(1e5))"),
              HasSubstr("too many nested"));
  EXPECT_THAT(run("cjson.encode_max_depth(1e9) local t = {} t[1] = t cjson.encode(t)"),
              HasSubstr("excessive nesting"));
}

TEST_F(Sandbox, CoroutineWithoutRoomForItsArgumentsIsNeverResumed) {
  for (const std::string resume :
       {"local resume = coroutine.wrap(dive)",
        "local c = coroutine.create(dive) "
        "local function resume(...) assert(coroutine.resume(c, ...)) end"}) {
    EXPECT_THAT(run(R"(
      local function dive(n) if n == 0 then coroutine.yield() else dive(n - 1) end end
      )" + resume + R"(
      resume(21000)
      for i = 1, 100 do assert(not pcall(resume, unpack({}, 1, 7900))) end
      collectgarbage()
      resume())"),
                HasSubstr("cannot resume dead coroutine"));
  }
}

TEST_F(Sandbox, ReplacedGlobalsHoldUntilTheyAreRestored) {
  lua_newtable(state_);
  lua_newtable(state_);
  lua_.make_read_only(Interpreter::Missing::kError);
  lua_setfield(state_, -2, "redis");
  lua_.replace_globals();
  EXPECT_THAT(run("return math"), HasSubstr("nonexistent global variable 'math'"));
  EXPECT_THAT(run("return redis.call"), HasSubstr("nonexistent global variable 'call'"));
  EXPECT_THAT(run("redis.call = 1"), HasSubstr("readonly table"));
  EXPECT_THAT(run("redis = 1"), HasSubstr("readonly table"));
  ASSERT_EQ(lua_.compile("return math.abs(-1)", "@a"), Outcome::kOk);
  lua_.restore_globals();
  EXPECT_EQ(take_result(lua_.call(0, 1)), "1");
}

}  // namespace
}  // namespace kvorum::lua
