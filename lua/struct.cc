// `struct`: binary records that a format string describes. Sizes and the default byte order are
// those of x86-64 on every machine, so that all nodes of a cluster agree.
#include <algorithm>
#include <bit>
#include <cctype>
#include <climits>
#include <cstdint>
#include <optional>

#include "lua/buffer.h"
#include "lua/libraries.h"

namespace kvorum::lua {
namespace {

struct StructField {
  char letter;
  size_t size;     // 0 for "s" and "c0", where the data decides
  size_t padding;  // before the field
  bool big_endian;

  bool is_text() const { return letter == 'c' || letter == 's'; }
  // Of the field's byte at `index`.
  size_t shift(size_t index) const { return 8 * (big_endian ? size - 1 - index : index); }
};

// Reads the first argument.
class StructFormat {
 public:
  explicit StructFormat(lua_State* state) : state_(state), next_(luaL_checkstring(state, 1)) {}

  // `offset` is where the previous field ended.
  std::optional<StructField> next(size_t offset) {
    while (*next_ != '\0') {
      const char letter = take();
      if (letter == '<' || letter == '>') {
        big_endian_ = letter == '>';
      } else if (letter == '!') {
        alignment_ = number(8);
        if (!std::has_single_bit(alignment_)) {
          fail(state_, "alignment %d is not a power of 2", static_cast<int>(alignment_));
        }
      } else if (letter != ' ') {
        const size_t size = size_of(letter);
        const size_t unit = letter == 'c' || size == 0 ? 1 : std::min(size, alignment_);
        const size_t mask = unit - 1;
        return StructField{letter, size, (unit - (offset & mask)) & mask, big_endian_};
      }
    }
    return std::nullopt;
  }

 private:
  char take() {
    Supervisor::of(state_).count_work(state_);
    return *next_++;
  }

  bool at_digit() const { return *next_ >= '0' && *next_ <= '9'; }

  size_t number(size_t if_absent) {
    if (!at_digit()) return if_absent;
    size_t value = 0;
    while (at_digit()) {
      value = 10 * value + (take() - '0');
      if (value > INT_MAX) fail(state_, "integral size overflow");
    }
    return value;
  }

  size_t size_of(char letter) {
    if (letter == 's') return 0;
    if (letter == 'c') return number(1);
    if (letter == 'b' || letter == 'B' || letter == 'x') return 1;
    if (letter == 'h' || letter == 'H') return 2;
    if (letter == 'f') return 4;
    if (letter == 'l' || letter == 'L' || letter == 'T' || letter == 'd') return 8;
    if (letter != 'i' && letter != 'I') {
      luaL_argerror(state_, 1, lua_pushfstring(state_, "invalid format option '%c'", letter));
    }
    const size_t size = number(4);
    if (size > 32)
      fail(state_, "integral size %d is larger than limit of 32", static_cast<int>(size));
    return size;
  }

  lua_State* const state_;
  const char* next_;
  bool big_endian_ = false;
  size_t alignment_ = 1;
};

uint64_t field_bits(const StructField& field, double value) {
  if (field.letter == 'f') return std::bit_cast<uint32_t>(static_cast<float>(value));
  if (field.letter == 'd') return std::bit_cast<uint64_t>(value);
  if (value >= 0) return value < 0x1p64 ? static_cast<uint64_t>(value) : 0;
  return value >= -0x1p63 ? static_cast<int64_t>(value) : INT64_MIN;
}

double field_number(const StructField& field, std::string_view bytes) {
  uint64_t bits = 0;
  for (size_t i = 0; i < field.size; ++i) {
    if (field.shift(i) < 64) bits |= uint64_t{static_cast<uint8_t>(bytes.at(i))} << field.shift(i);
  }
  if (field.letter == 'f') return std::bit_cast<float>(static_cast<uint32_t>(bits));
  if (field.letter == 'd') return std::bit_cast<double>(bits);
  if (std::isupper(field.letter)) return static_cast<double>(bits);
  const size_t unused = 64 - 8 * std::clamp<size_t>(field.size, 1, 8);
  return static_cast<double>(static_cast<int64_t>(bits << unused) >> unused);
}

int struct_pack(lua_State* state) {
  StructFormat format(state);
  lua_pushnil(state);  // Redis reports a missing argument as nil
  Buffer out(state);
  int argument = 1;
  while (const auto field = format.next(out.size())) {
    for (size_t i = 0; i < field->padding; ++i) out.add('\0');
    if (field->letter == 'x') {
      out.add('\0');
    } else if (field->is_text()) {
      const std::string_view text = check_string(state, ++argument);
      // Redis names the argument after it.
      luaL_argcheck(state, text.size() >= field->size, argument + 1, "string too short");
      out.add(field->size == 0 ? text : text.substr(0, field->size));
      if (field->letter == 's') out.add('\0');
    } else {
      count_conversion(state, ++argument);
      const uint64_t bits = field_bits(*field, luaL_checknumber(state, argument));
      for (size_t i = 0; i < field->size; ++i) {
        out.add(static_cast<char>(field->shift(i) < 64 ? bits >> field->shift(i) : 0));
      }
    }
  }
  out.push();
  return 1;
}

constexpr int kUnpackArguments = 3;

// Pushes the field with which `rest` begins and returns its size.
size_t unpack_field(lua_State* state, const StructField& field, std::string_view rest) {
  size_t size = field.size;
  if (field.letter == 's') {
    size = rest.find('\0');
    if (size == rest.npos) fail(state, "unfinished string in data");
  } else if (field.letter == 'c' && size == 0) {
    if (lua_gettop(state) == kUnpackArguments || !lua_isnumber(state, -1)) {
      fail(state, "format 'c0' needs a previous size");
    }
    const double wanted = lua_tonumber(state, -1);
    lua_pop(state, 1);
    luaL_argcheck(state, wanted > -1 && wanted < static_cast<double>(rest.size() + 1), 2,
                  "data string too short");
    size = static_cast<size_t>(wanted);
  }
  if (field.is_text()) {
    push_string(state, rest.substr(0, size));
  } else if (field.letter != 'x') {
    lua_pushnumber(state, field_number(field, rest));
  }
  return field.letter == 's' ? size + 1 : size;
}

int struct_unpack(lua_State* state) {
  StructFormat format(state);
  const std::string_view data = check_string(state, 2);
  const lua_Integer start = luaL_optinteger(state, 3, 1);
  luaL_argcheck(state, start > 0, 3, "offset must be 1 or greater");
  lua_settop(state, kUnpackArguments);
  size_t offset = start - 1;
  while (const auto field = format.next(offset)) {
    offset += field->padding;
    luaL_argcheck(state, offset + field->size <= data.size(), 2, "data string too short");
    luaL_checkstack(state, 2, "too many results");
    offset += unpack_field(state, *field, data.substr(offset));
  }
  lua_pushinteger(state, offset + 1);
  return lua_gettop(state) - kUnpackArguments;
}

int struct_size(lua_State* state) {
  StructFormat format(state);
  size_t size = 0;
  while (const auto field = format.next(size)) {
    luaL_argcheck(state, field->letter != 's', 1, "option 's' has no fixed size");
    luaL_argcheck(state, field->letter != 'c' || field->size > 0, 1,
                  "option 'c0' has no fixed size");
    size += field->padding + field->size;
  }
  lua_pushinteger(state, size);
  return 1;
}

}  // namespace

void fill_struct(lua_State* state) {
  set_functions(state, {{"pack", struct_pack}, {"size", struct_size}, {"unpack", struct_unpack}});
}

}  // namespace kvorum::lua
