// string.format() by the C library, as in Redis. LuaJIT's own rounds 2.5 up, and quotes
// differently.
#include <algorithm>
#include <charconv>
#include <climits>
#include <cstdio>
#include <string>

#include "lua/buffer.h"
#include "lua/libraries.h"
#include "lua/supervisor.h"

namespace kvorum::lua {
namespace {

struct Conversion {
  std::string_view options;  // all between '%' and the letter
  size_t width = 0;
  size_t precision = std::string_view::npos;
  char letter = 0;
};

// `format` begins after the '%'. As the end of a Lua string, it is followed by a zero byte.
Conversion take_conversion(lua_State* state, std::string_view& format) {
  const char* next = format.data();
  while (*next == '-' || *next == '+' || *next == ' ' || *next == '#' || *next == '0') ++next;
  if (next - format.data() > 5) fail(state, "invalid format (repeated flags)");
  const auto take_number = [&] {
    size_t number = 0;
    for (int digits = 0; *next >= '0' && *next <= '9'; ++next) {
      if (++digits > 2) fail(state, "invalid format (width or precision too long)");
      number = 10 * number + (*next - '0');
    }
    return number;
  };
  Conversion conversion;
  conversion.width = take_number();
  if (*next == '.') {
    ++next;
    conversion.precision = take_number();
  }
  conversion.options = format.substr(0, next - format.data());
  conversion.letter = *next;
  format.remove_prefix(std::min(conversion.options.size() + 1, format.size()));
  return conversion;
}

template <class Number>
void add_printed(const Conversion& conversion, const char* length, Number number, Buffer& out) {
  std::string format(1, '%');
  format.append(conversion.options).append(length).push_back(conversion.letter);
  char text[512];  // "%.99f" of the largest number has 410 bytes
  out.add(std::string_view(text, std::snprintf(text, sizeof text, format.c_str(), number)));
}

void add_padded(const Conversion& conversion, std::string_view text, Buffer& out) {
  if (text.size() >= conversion.width) return out.add(text);
  const std::string padding(conversion.width - text.size(), ' ');
  const bool text_first = conversion.options.find('-') != std::string_view::npos;
  out.add(text_first ? text : padding);
  out.add(text_first ? padding : text);
}

void add_quoted(std::string_view text, Buffer& out) {
  out.add('"');
  for (const char byte : text) {
    if (byte == '\r' || byte == '\0') {
      out.add(byte == '\r' ? "\\r" : "\\000");
      continue;
    }
    if (byte == '"' || byte == '\\' || byte == '\n') out.add('\\');
    out.add(byte);
  }
  out.add('"');
}

void add_converted(lua_State* state, int argument, const Conversion& conversion, Buffer& out) {
  const auto is_one_of = [&](std::string_view letters) {
    return letters.find(conversion.letter) != letters.npos;
  };
  if (conversion.letter == 's') {
    add_padded(conversion, check_string(state, argument).substr(0, conversion.precision), out);
  } else if (conversion.letter == 'q') {
    add_quoted(check_string(state, argument), out);
  } else if (conversion.letter == 'c') {
    add_printed(conversion, "", luaL_checkint(state, argument), out);
  } else if (is_one_of("eEfgG")) {
    add_printed(conversion, "", luaL_checknumber(state, argument), out);
  } else if (is_one_of("diouxX")) {
    double number = luaL_checknumber(state, argument);
    if (number >= 0x1p63 && !is_one_of("di")) number -= 0x1p64;
    const bool fits = number >= -0x1p63 && number < 0x1p63;
    const long long integer = fits ? static_cast<long long>(number) : LLONG_MIN;
    if (conversion.letter != 'd' || !conversion.options.empty()) {
      return add_printed(conversion, "ll", integer, out);
    }
    char text[24];  // the commonest conversion, and snprintf() is much slower
    out.add({text, std::to_chars(text, text + sizeof text, integer).ptr});
  } else {
    const char letter[] = {conversion.letter, '\0'};
    fail(state, "invalid option '%%%s' to 'format'", letter);
  }
}

}  // namespace

int string_format(lua_State* state) {
  std::string_view format = check_string(state, 1);
  Buffer out(state);
  int argument = 1;
  for (size_t percent = format.find('%'); percent != format.npos; percent = format.find('%')) {
    out.add(format.substr(0, percent));
    format.remove_prefix(percent + 1);
    if (format.starts_with('%')) {
      out.add('%');
      format.remove_prefix(1);
      continue;
    }
    if (++argument > lua_gettop(state)) luaL_argerror(state, argument, "no value");
    count_conversion(state, argument);
    add_converted(state, argument, take_conversion(state, format), out);
  }
  out.add(format);
  out.push();
  return 1;
}

}  // namespace kvorum::lua
