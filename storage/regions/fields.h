// Writes and reads the fields of what regions and shards store and send. Any thread.
#pragma once

#include <array>
#include <bit>
#include <cstdint>
#include <limits>
#include <string>
#include <string_view>

#include "storage/disk/sized_bytes.h"
#include "storage/disk/types.h"

namespace kvorum::storage {

using RandomId = std::array<uint8_t, 16>;

inline void append_hlc(Hlc hlc, std::string& out) { append_little_endian(hlc.value(), out); }

inline void append_real(double real, std::string& out) {
  append_little_endian(std::bit_cast<uint64_t>(real), out);
}

inline void append_id(const RandomId& id, std::string& out) { out.append(id.begin(), id.end()); }

// Reads fields in order. Once a field is missing or out of range, all reads return zero or empty
// and ok() is false, so one check at the end is enough.
class FieldReader {
 public:
  explicit FieldReader(std::string_view bytes) : bytes_(bytes) {}

  template <class Integer = uint64_t>
  Integer number(Integer most = std::numeric_limits<Integer>::max()) {
    uint64_t value = 0;
    if (!take_varint(bytes_, value) || value > static_cast<uint64_t>(most)) return fail<Integer>();
    return static_cast<Integer>(value);
  }
  bool flag() { return number<uint8_t>(1) != 0; }
  Hlc hlc() {
    uint64_t value = 0;
    return take_little_endian(bytes_, value) ? Hlc{value} : fail<Hlc>();
  }
  double real() { return std::bit_cast<double>(hlc().value()); }
  RandomId id() {
    RandomId id{};
    if (bytes_.size() < id.size()) return fail<RandomId>();
    bytes_.remove_prefix(bytes_.copy(reinterpret_cast<char*>(id.data()), id.size()));
    return id;
  }
  std::string_view text() {
    std::string_view text;
    return take_sized(bytes_, text) ? text : fail<std::string_view>();
  }

  void require(bool condition) {
    if (!condition) fail<bool>();
  }
  [[nodiscard]] bool ok() const { return ok_; }
  // All fields were there, and nothing follows them.
  [[nodiscard]] bool done() const { return ok_ && bytes_.empty(); }
  [[nodiscard]] std::string_view rest() const { return bytes_; }

 private:
  template <class Value>
  Value fail() {
    ok_ = false;
    bytes_ = {};
    return Value{};
  }

  std::string_view bytes_;
  bool ok_ = true;
};

}  // namespace kvorum::storage
