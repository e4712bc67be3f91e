// Appends the parts that values in Redis's format are made of: the counterpart of rdb_input.h and
// packed_elements.h. Pure, any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/long_work.h"

namespace kvorum::storage {

void append_rdb_length(uint64_t length, std::string& out);
void append_rdb_string(std::string_view text, std::string& out);
// The lowest `bytes` of the number, little-endian.
void append_rdb_number(uint64_t number, std::string& out, size_t bytes = 8);

// Each element gets the shortest form, as in Redis.
class ListpackWriter {
 public:
  void add_number(uint64_t number);  // those from 2^63 on stand for negative ones
  void add_text(std::string_view text);
  // As one string. REQUIRES: less than 4 GiB.
  void append_to(std::string& out) const;

 private:
  void end_element();

  std::string elements_;
  size_t ended_ = 0;  // bytes of the elements that are complete
  uint64_t count_ = 0;
  base::LongLoop loop_;
};

}  // namespace kvorum::storage
