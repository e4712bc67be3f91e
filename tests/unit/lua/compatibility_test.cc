#include <cctype>
#include <fstream>
#include <map>
#include <sstream>

#include "tests/unit/lua/fixture.h"

namespace kvorum::lua {
namespace {

TEST_F(LuaTest, LanguageAndLibrariesBehaveAsInRedis) {
  std::stringstream source;
  source << std::ifstream(KVORUM_SOURCE_DIR "/tests/unit/lua/compatibility.lua").rdbuf();
  EXPECT_EQ(run(source.str()), "all as expected");
}

TEST_F(LuaTest, EqualTablesHaveEqualEncodings) {
  EXPECT_EQ(run(R"(
    local up, down = {}, {}
    for i = 1, 50 do up['k' .. i] = i end
    for i = 500, 1, -1 do down['k' .. i] = i end
    for i = 51, 500 do down['k' .. i] = nil end
    assert(cjson.encode(up) == cjson.encode(down))
    assert(cmsgpack.pack(up) == cmsgpack.pack(down)))"),
            "nil");
}

TEST_F(LuaTest, PairsHasOneOrderForEqualTables) {
  for (int round = 0; round < 100; ++round) {
    EXPECT_EQ(run(R"(
      collectgarbage()  -- the names get new hashes
      local t, names = cjson.decode('{"id": 1, "owner": 2, "status": 3, "kind": 4}'), ''
      t[2], t[1] = 0, 0
      for name in pairs(t) do names = names .. name .. ' ' end
      return names)"),
              "1 2 status owner kind id ");
  }
}

TEST_F(LuaTest, TheIteratorOfPairsGoesByItsArguments) {
  EXPECT_EQ(run(R"(
    local step, t = pairs({a = 1, b = 2, c = 3})
    local seen = step(t) .. step(t) .. step(t, 'b') .. step(t, 'c') .. step({z = 9})
    for round = 1, 2 do
      for key in step, t do seen = seen .. key end
    end
    return seen)"),
            "ccabzcbacba");
}

TEST_F(LuaTest, PairsSeesWhatItsLoopChanges) {
  EXPECT_EQ(run(R"(
    for _, size in ipairs({0, 1, 2, 16, 17, 128, 129}) do
      local t, visits = {}, 0
      for i = 1, size do t['k' .. i] = false end
      for key, value in pairs(t) do
        assert(value == false and t[key] == false)
        t[key], visits = true, visits + 1
      end
      assert(visits == size)
      for _, value in pairs(t) do
        assert(value == true)
        visits = visits + 1
        for key in pairs(t) do t[key] = nil end
      end
      assert(visits == size + math.min(size, 1))
    end)"),
            "nil");
}

// The first fields of a table wait on Lua's stack, as long as that has room.
TEST_F(LuaTest, WideAndDeepTablesAreEncodedWhole) {
  EXPECT_EQ(run(R"(
    for _, width in ipairs({0, 14, 15, 16, 40}) do
      local nested = 'end'
      for depth = 1, 900 do
        nested = {inner = nested}
        for i = 1, width do nested['k' .. i] = depth + i end
      end
      local copy = cjson.decode(cjson.encode(nested))
      for depth = 900, 1, -1 do
        for i = 1, width do assert(copy['k' .. i] == depth + i) end
        copy = copy.inner
      end
      assert(copy == 'end')
    end)"),
            "nil");
}

TEST_F(LuaTest, JsonNumbersAreRoundedAsByPrintf) {
  EXPECT_EQ(run(R"(
    for precision = 1, 14 do
      cjson.encode_number_precision(precision)
      for _, digits in ipairs({0, 1, -1, 15, 25, 1999, 99999999999999, 123456789012345, 1 / 3}) do
        for exponent = -20, 20 do
          local number = digits * 10 ^ exponent
          local expected = ('%.' .. precision .. 'g'):format(number)
          assert(cjson.encode(number) == expected, expected)
        end
      end
    end)"),
            "nil");
}

TEST_F(LuaTest, EachJsonInstanceDecodesWithItsOwnSettings) {
  EXPECT_EQ(run(R"(
    local shallow, strict = cjson.new(), cjson.new()
    shallow.decode_max_depth(1)
    strict.decode_invalid_numbers(false)
    local works = {}
    for _, json in ipairs({cjson, shallow, shallow, strict, cjson}) do
      works[#works + 1] = pcall(json.decode, '[[0x1]]') and 'yes' or 'no'
    end
    return table.concat(works, ' '))"),
            "yes no no no yes");
}

TEST_F(LuaTest, PatternClassesAreThoseOfTheCLibrary) {
  const std::map<char, int (*)(int)> classes = {
      {'a', isalpha},  {'c', iscntrl},
      {'d', isdigit},  {'l', islower},
      {'p', ispunct},  {'s', isspace},
      {'u', isupper},  {'w', isalnum},
      {'x', isxdigit}, {'z', [](int byte) { return byte == 0 ? 1 : 0; }}};
  for (const auto& [letter, contains] : classes) {
    for (const bool opposite : {false, true}) {
      std::string expected;
      for (int byte = 0; byte < 256; ++byte)
        expected += (contains(byte) != 0) != opposite ? 'y' : 'n';
      const char name = opposite ? static_cast<char>(toupper(letter)) : letter;
      EXPECT_EQ(run(std::string("local all = '' for byte = 0, 255 do all = all .. "
                                "(string.char(byte):find('%") +
                    name + "') and 'y' or 'n') end return all"),
                expected)
          << name;
    }
  }
}

TEST_F(LuaTest, RepeatsAndResultsOfAnyLengthAreWhole) {
  EXPECT_EQ(run(R"(
    for length = 0, 1100 do
      local run = ('a'):rep(length)
      assert(#run == length and (run .. 'ba'):match('%l-a*') == run and run:match('[a-z]*') == run)
      assert(table.concat({'<', run, '>'}) == '<' .. run .. '>')
      assert(cjson.encode(('/'):rep(length)) == '"' .. ('\\/'):rep(length) .. '"')
    end)"),
            "nil");
}

}  // namespace
}  // namespace kvorum::lua
