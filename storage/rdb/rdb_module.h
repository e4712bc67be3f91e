// Values of modules in Redis's format: an id, parts that each say what they are, and an end. Pure
// but for the input, any thread.
#pragma once

#include <bit>
#include <cstdint>
#include <string>
#include <string_view>

#include "storage/rdb/rdb_input.h"
#include "storage/rdb/rdb_output.h"

namespace kvorum::storage::rdb_module {

enum Part : uint8_t { kEnd, kSigned, kUnsigned, kFloat, kDouble, kString };

// An id is a name of nine of these characters, and ten bits of version.
inline constexpr std::string_view kCharacters =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

[[nodiscard]] constexpr uint64_t id_of(std::string_view name, uint64_t version) {
  uint64_t id = 0;
  for (const char character : name) id = id << 6 | kCharacters.find(character);
  return id << 10 | version;
}

[[nodiscard]] inline std::string name_of(uint64_t id) {
  std::string name;
  for (int shift = 58; shift >= 10; shift -= 6) name += kCharacters[id >> shift & 63];
  return name;
}

[[nodiscard]] inline bool expect(RdbInput& input, Part wanted) {
  uint64_t part = 0;
  return input.take_length(part) &&
         (part == wanted || input.refuse("a module's value with other parts than its type has"));
}
[[nodiscard]] inline bool take(RdbInput& input, uint64_t& number) {
  return expect(input, kUnsigned) && input.take_length(number);
}
[[nodiscard]] inline bool take(RdbInput& input, double& number) {
  uint64_t bits = 0;
  if (!expect(input, kDouble) || !input.take_number(bits)) return false;
  number = std::bit_cast<double>(bits);
  return true;
}
[[nodiscard]] inline bool take(RdbInput& input, std::string_view& text) {
  return expect(input, kString) && input.take_string(text);
}

inline void append_unsigned(uint64_t number, std::string& out) {
  append_rdb_length(kUnsigned, out);
  append_rdb_length(number, out);
}
inline void append_double(double number, std::string& out) {
  append_rdb_length(kDouble, out);
  append_rdb_number(std::bit_cast<uint64_t>(number), out);
}

}  // namespace kvorum::storage::rdb_module
