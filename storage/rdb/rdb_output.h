// Appends the parts that values in Redis's format are made of: the counterpart of rdb_input.h and
// packed_elements.h. Pure, any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/steps.h"
#include "storage/disk/byte_range.h"

namespace kvorum::storage {

void append_rdb_length(uint64_t length, std::string& out);
void append_rdb_string(std::string_view text, std::string& out);
// The lowest `bytes` of the number, little-endian.
void append_rdb_number(uint64_t number, std::string& out, size_t bytes = 8);

// Writers that return Steps pause when `out` has this many bytes. The caller then empties it, so a
// value of any size needs little memory.
inline constexpr size_t kRdbPartBytes = size_t{256} << 10;
base::Steps write_rdb_bytes(ByteRange bytes, std::string& out);
base::Steps write_rdb_string(ByteRange text, std::string& out);
inline base::Steps pause_if_full(std::string& out) { return write_rdb_bytes({}, out); }

// A listpack as a string: this head, the elements, kListpackEnd. REQUIRES: less than 4 GiB.
void append_listpack_head(uint64_t element_bytes, uint64_t count, std::string& out);
inline constexpr char kListpackEnd = '\xff';

// Appends the elements. Each gets the shortest form, as in Redis.
class ListpackWriter {
 public:
  explicit ListpackWriter(std::string& out) : out_(out) {}

  void add_number(uint64_t number);  // those from 2^63 on stand for negative ones
  base::Steps add_text(ByteRange text);
  [[nodiscard]] uint64_t count() const { return count_; }

 private:
  base::Steps add_with_pauses(ByteRange text);
  void add_short_text(std::string_view text);
  size_t begin_text(uint64_t size);
  void end_element(uint64_t length);

  std::string& out_;
  uint64_t count_ = 0;
};

}  // namespace kvorum::storage
