// cjson, cmsgpack, struct, patterns and the compiler take any bytes. What the first three decode
// they encode again, and that encoding is stable. All memory that was counted is given back.
//
// Input: a letter that chooses the library, then its data; for struct and patterns the first line
// is the format or pattern.
#include <cstddef>
#include <cstdint>

#include "base/check.h"
#include "lua/interpreter.h"

namespace kvorum::lua {
namespace {

constexpr const char* kDriver = R"lua(
  local input = ...
  local library, data = input:sub(1, 1), input:sub(2)
  local line, rest = data:match('^([^\n]*)\n?(.*)')

  local function round_trip(bytes, decode, encode)
    local ok, once = pcall(function() return encode(decode(bytes)) end)
    if ok then return once, encode(decode(once)) end
  end

  if library == 'j' then
    -- Rounding to 14 digits can make the largest numbers infinite.
    cjson.encode_invalid_numbers('null')
    local once, twice = round_trip(data, cjson.decode, cjson.encode)
    assert(once == twice or once:find('e+308', 1, true))
  elseif library == 'm' then
    -- The first encoding cuts off deep tables. Keys that are tables have no fixed order.
    local ok, cut = pcall(function() return cmsgpack.pack(cmsgpack.unpack(data)) end)
    local once, twice = round_trip(ok and cut, cmsgpack.unpack, cmsgpack.pack)
    assert(once == twice or #once == #twice)
    pcall(cmsgpack.unpack_limit, data, 2, data:byte(-1))
  elseif library == 's' then
    local ok, packed = pcall(function() return struct.pack(line, struct.unpack(line, rest)) end)
    local fixed, size = pcall(struct.size, line)
    assert(not (ok and fixed) or #packed == size)
  elseif library == 'p' then
    local ok, same = pcall(string.gsub, rest, line, '%0')
    assert(not ok or same == rest)
    pcall(string.find, rest, line, -3)
  else
    loadstring(data)
  end
)lua";

void run_driver(const char* bytes, size_t size) {
  int checks = 0;
  Interpreter interpreter(size_t{4} << 20, [&checks] { return ++checks < 100; });
  lua_State* const state = interpreter.state();
  CHECK(interpreter.compile(kDriver, "@driver") == Outcome::kOk);
  lua_pushlstring(state, bytes, size);
  CHECK(interpreter.call(1, 0) != Outcome::kError);
  CHECK(interpreter.memory_used() / 1024 == static_cast<size_t>(lua_gc(state, LUA_GCCOUNT, 0)));
}

}  // namespace
}  // namespace kvorum::lua

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  kvorum::lua::run_driver(reinterpret_cast<const char*>(data), size);
  return 0;
}
