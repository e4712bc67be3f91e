#include <fstream>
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

}  // namespace
}  // namespace kvorum::lua
