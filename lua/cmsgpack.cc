// `cmsgpack`: MessagePack as Redis's scripts know it, which is without the types bin and ext.
#include <bit>
#include <climits>
#include <cmath>
#include <cstdint>

#include "lua/buffer.h"
#include "lua/libraries.h"
#include "lua/table_walk.h"

namespace kvorum::lua {
namespace {

// The first byte of a value. The wider forms of a type follow the one named here.
enum MessageTag : uint8_t {
  kFixMap = 0x80,
  kFixArray = 0x90,
  kFixString = 0xa0,
  kNilTag = 0xc0,
  kFalseTag = 0xc2,
  kTrueTag = 0xc3,
  kFloat32 = 0xca,
  kFloat64 = 0xcb,
  kUnsigned8 = 0xcc,
  kSigned8 = 0xd0,
  kString8 = 0xd9,
  kArray16 = 0xdc,
  kMap16 = 0xde,
  kNegativeFixInteger = 0xe0,
};

constexpr int kMaxPackedDepth = 16;  // deeper tables become nil, which ends cycles
constexpr int kMaxUnpackedDepth = 2000;

class MessagePacker {
 public:
  MessagePacker(lua_State* state, Buffer& out) : state_(state), out_(out) {}

  // Pops the value.
  void value(int depth) {
    const int type = lua_type(state_, -1);
    if (type == LUA_TSTRING) {
      const std::string_view text = check_string(state_, -1);
      text.size() < 32 ? put(kFixString + text.size()) : put_shortest(kString8, 1, text.size());
      out_.add(text);
    } else if (type == LUA_TNUMBER) {
      number(lua_tonumber(state_, -1));
    } else if (type == LUA_TBOOLEAN) {
      put(lua_toboolean(state_, -1) ? kTrueTag : kFalseTag);
    } else if (type == LUA_TTABLE && depth < kMaxPackedDepth) {
      table(depth + 1);
    } else {
      put(kNilTag);
    }
    lua_pop(state_, 1);
  }

 private:
  void put(uint8_t tag, int bytes = 0, uint64_t bits = 0) {
    out_.add(static_cast<char>(tag));
    while (bytes-- > 0) out_.add(static_cast<char>(bits >> (8 * bytes)));
  }

  void put_shortest(uint8_t tag, int bytes, uint64_t bits) {
    const uint64_t significant = tag == kSigned8 ? ~bits << 1 : bits;
    for (; bytes < 8 && significant >> (8 * bytes) != 0; bytes *= 2) ++tag;
    put(tag, bytes, bits);
  }

  void number(double value) {
    if (value >= -0x1p63 && value < 0x1p63 && value == std::floor(value)) {
      const auto integer = static_cast<int64_t>(value);
      if (integer >= -32 && integer < 128) return put(static_cast<uint8_t>(integer));
      put_shortest(integer < 0 ? kSigned8 : kUnsigned8, 1, integer);
    } else if (static_cast<float>(value) == value) {
      put(kFloat32, 4, std::bit_cast<uint32_t>(static_cast<float>(value)));
    } else {
      put(kFloat64, 8, std::bit_cast<uint64_t>(value));
    }
  }

  void table(int depth) {
    luaL_checkstack(state_, 5, "too many nested tables");
    if (const auto shape = array_shape(state_); shape && shape->elements == shape->last_index) {
      const int size = shape->elements;
      size < 16 ? put(kFixArray + size) : put_shortest(kArray16, 2, size);
      for (int i = 1; i <= size; ++i) {
        lua_rawgeti(state_, -1, i);
        value(depth);
      }
      return;
    }
    const OrderedFields fields(state_);
    fields.size() < 16 ? put(kFixMap + fields.size()) : put_shortest(kMap16, 2, fields.size());
    for (size_t i = 0; i < fields.size(); ++i) {
      fields.push(i);
      value(depth);
      value(depth);
    }
    fields.pop();
  }

  lua_State* const state_;
  Buffer& out_;
};

class MessageUnpacker {
 public:
  MessageUnpacker(lua_State* state, std::string_view bytes) : state_(state), rest_(bytes) {}

  size_t left() const { return rest_.size(); }

  // Pushes up to `limit` values and returns their number.
  int values(lua_Integer limit) {
    int count = 0;
    for (; count < limit && !rest_.empty(); ++count) value(0);
    return count;
  }

 private:
  void value(int depth) {
    if (depth > kMaxUnpackedDepth) fail(state_, "stack overflow (too many nested tables)");
    luaL_checkstack(state_, 2,
                    "too many return values at once; use unpack_one or unpack_limit instead.");
    Supervisor::of(state_).count_work(state_);
    const int tag = static_cast<int>(bits(1));
    if (tag < kFixMap || tag >= kNegativeFixInteger)
      return lua_pushinteger(state_, static_cast<int8_t>(tag));
    if (tag < kFixArray) return map(tag - kFixMap, depth + 1);
    if (tag < kFixString) return array(tag - kFixArray, depth + 1);
    if (tag < kNilTag) return push_string(state_, take(tag - kFixString));
    if (tag == kNilTag) return lua_pushnil(state_);
    if (tag == kFalseTag || tag == kTrueTag) return lua_pushboolean(state_, tag == kTrueTag);
    if (tag >= kMap16) return map(bits(2 << (tag - kMap16)), depth + 1);
    if (tag >= kArray16) return array(bits(2 << (tag - kArray16)), depth + 1);
    if (tag >= kString8) return push_string(state_, take(bits(1 << (tag - kString8))));
    lua_pushnumber(state_, number(tag));
  }

  double number(int tag) {
    if (tag < kFloat32 || tag > kSigned8 + 3) fail(state_, "Bad data format in input.");
    if (tag == kFloat32) return std::bit_cast<float>(static_cast<uint32_t>(bits(4)));
    if (tag == kFloat64) return std::bit_cast<double>(bits(8));
    const int bytes = 1 << (tag - kUnsigned8) % 4;
    // As in Redis, an unsigned number from 2^63 on comes out negative.
    const int unused = tag < kSigned8 ? 0 : 64 - 8 * bytes;
    return static_cast<double>(static_cast<int64_t>(bits(bytes) << unused) >> unused);
  }

  void array(uint64_t size, int depth) {
    lua_newtable(state_);  // `size` may be a lie
    for (uint64_t i = 1; i <= size; ++i) {
      value(depth);
      lua_rawseti(state_, -2, static_cast<int>(i));
    }
  }

  void map(uint64_t size, int depth) {
    lua_newtable(state_);
    for (; size > 0; --size) {
      value(depth);
      value(depth);
      lua_rawset(state_, -3);
    }
  }

  std::string_view take(size_t bytes) {
    if (bytes > rest_.size()) fail(state_, "Missing bytes in input.");
    const std::string_view taken = rest_.substr(0, bytes);
    rest_.remove_prefix(bytes);
    return taken;
  }

  uint64_t bits(int bytes) {
    uint64_t result = 0;
    for (const unsigned char byte : take(bytes)) result = result << 8 | byte;
    return result;
  }

  lua_State* const state_;
  std::string_view rest_;
};

int cmsgpack_pack(lua_State* state) {
  const int arguments = lua_gettop(state);
  luaL_argcheck(state, arguments > 0, 0, "MessagePack pack needs input.");
  Buffer out(state);
  for (int i = 1; i <= arguments; ++i) {
    lua_pushvalue(state, i);
    MessagePacker(state, out).value(0);
  }
  out.push();
  return 1;
}

int cmsgpack_unpack(lua_State* state) {
  return MessageUnpacker(state, check_string(state, 1)).values(INT_MAX);
}

// Returns the offset at which to go on, -1 at the end, and then the values.
int unpack_some_messages(lua_State* state, int limit, int offset) {
  if (limit == 0 && offset == 0) return cmsgpack_unpack(state);
  const std::string_view bytes = check_string(state, 1);
  const int size = static_cast<int>(bytes.size());
  if (offset < 0 || limit < 0) {
    // Redis names the size where it says "limit".
    fail(state, "Invalid request to unpack with offset of %d and limit of %d.", offset, size);
  }
  if (offset > size) fail(state, "Start offset %d greater than input length %d.", offset, size);
  MessageUnpacker unpacker(state, bytes.substr(offset));
  const int count = unpacker.values(limit);
  lua_pushinteger(state, unpacker.left() == 0 ? -1 : size - static_cast<int>(unpacker.left()));
  lua_insert(state, -count - 1);
  return count + 1;
}

int cmsgpack_unpack_one(lua_State* state) {
  return unpack_some_messages(state, 1, luaL_optint(state, 2, 0));
}

int cmsgpack_unpack_limit(lua_State* state) {
  const int limit = luaL_checkint(state, 2);
  return unpack_some_messages(state, limit, luaL_optint(state, 3, 0));
}

}  // namespace

void fill_cmsgpack(lua_State* state) {
  set_functions(state, {{"pack", cmsgpack_pack},
                        {"unpack", cmsgpack_unpack},
                        {"unpack_limit", cmsgpack_unpack_limit},
                        {"unpack_one", cmsgpack_unpack_one}});
  lua_pushliteral(state, "cmsgpack");
  lua_setfield(state, -2, "_NAME");
  lua_pushliteral(state, "lua-cmsgpack 0.4.0");  // the library whose behaviour this has
  lua_setfield(state, -2, "_VERSION");
}

}  // namespace kvorum::lua
