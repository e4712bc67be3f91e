#include "lua/json_encoder.h"

#include <charconv>
#include <cmath>
#include <cstdint>

#include "lua/buffer.h"
#include "lua/json_arrays.h"
#include "lua/table_walk.h"

namespace kvorum::lua {
namespace {

// Whatever the settings say: the encoder is recursive.
constexpr int kMaxJsonDepth = 2000;

class JsonEncoder {
 public:
  JsonEncoder(lua_State* state, const JsonSettings& settings, Buffer& out)
      : state_(state), settings_(settings), out_(out) {}

  // Pops the value.
  void value(int depth) {
    const int type = lua_type(state_, -1);
    if (type == LUA_TSTRING) {
      string();
    } else if (type == LUA_TNUMBER) {
      number();
    } else if (type == LUA_TBOOLEAN) {
      out_.add(lua_toboolean(state_, -1) ? "true" : "false");
    } else if (type == LUA_TTABLE) {
      table(depth + 1);
    } else if (type == LUA_TNIL || type == LUA_TLIGHTUSERDATA) {
      out_.add("null");
    } else {
      refuse("type not supported");
    }
    lua_pop(state_, 1);
  }

 private:
  [[noreturn]] void refuse(const char* reason) {
    fail(state_, "Cannot serialise %s: %s", luaL_typename(state_, -1), reason);
  }

  void string() {
    out_.add('"');
    base::in_stretches(check_string(state_, -1), [this](std::string_view text) {
      size_t copied = 0;
      for (size_t i = 0; i < text.size(); ++i) {
        const unsigned char byte = text[i];
        if (byte >= ' ' && byte != '"' && byte != '\\' && byte != '/' && byte != 0x7f) continue;
        out_.add(text.substr(copied, i - copied));
        escape(text[i]);
        copied = i + 1;
      }
      out_.add(text.substr(copied));
    });
    out_.add('"');
  }

  void escape(char byte) {
    out_.add('\\');
    const size_t known = std::string_view("\"\\/\b\f\n\r\t").find(byte);
    if (known != std::string_view::npos) return out_.add("\"\\/bfnrt"[known]);
    out_.add("u00");
    for (const int digit : {byte >> 4, byte & 15}) out_.add("0123456789abcdef"[digit & 15]);
  }

  void number() {
    const double value = lua_tonumber(state_, -1);
    if (!std::isfinite(value)) {
      if (settings_.encode_invalid_numbers == JsonSettings::kOff) refuse("must not be NaN or Inf");
      if (settings_.encode_invalid_numbers == JsonSettings::kNull) return out_.add("null");
      if (std::isnan(value)) return out_.add("nan");
    }
    const int precision = settings_.encode_number_precision;
    char text[32];
    // The shortest exact digits are found several times faster. If they fit the precision and need
    // no exponent, rounding would give the same.
    auto written = std::to_chars(text, text + precision, value, std::chars_format::fixed);
    if (written.ec != std::errc() || std::abs(value) < 1e-4) {
      written =
          std::to_chars(text, text + sizeof text, value, std::chars_format::general, precision);
    }
    out_.add(std::string_view(text, written.ptr - text));
  }

  void table(int depth) {
    if (depth > settings_.encode_max_depth || depth > kMaxJsonDepth || !lua_checkstack(state_, 5)) {
      fail(state_, "Cannot serialise, excessive nesting (%d)", depth);
    }
    if (is_marked_as_array(state_)) return array(static_cast<int>(lua_objlen(state_, -1)), depth);
    const auto [elements, last] = array_shape(state_).value_or(ArrayShape{});
    const bool sparse = settings_.sparse_ratio > 0 && last > settings_.sparse_safe &&
                        last > int64_t{elements} * settings_.sparse_ratio;
    if (sparse && !settings_.sparse_convert) refuse("excessively sparse array");
    if (sparse || elements == 0) return object(depth);
    array(last, depth);
  }

  void array(int last, int depth) {
    out_.add('[');
    for (int i = 1; i <= last; ++i) {
      if (i > 1) out_.add(',');
      lua_rawgeti(state_, -1, i);
      value(depth);
    }
    out_.add(']');
  }

  void object(int depth) {
    const OrderedFields fields(state_);
    out_.add('{');
    for (size_t i = 0; i < fields.size(); ++i) {
      if (i > 0) out_.add(',');
      fields.push(i);
      if (!lua_isstring(state_, -1)) refuse("table key must be a number or string");
      const bool is_number = lua_type(state_, -1) == LUA_TNUMBER;
      if (is_number) out_.add('"');
      value(depth);
      if (is_number) out_.add('"');
      out_.add(':');
      value(depth);
    }
    out_.add('}');
    fields.pop();
  }

  lua_State* const state_;
  const JsonSettings& settings_;
  Buffer& out_;
};

}  // namespace

void encode_json(lua_State* state, const JsonSettings& settings) {
  Buffer out(state);
  JsonEncoder(state, settings, out).value(0);
  out.push();
}

}  // namespace kvorum::lua
