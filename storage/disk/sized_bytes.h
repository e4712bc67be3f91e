// Varints and length-prefixed strings, in a growing byte string. Any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/long_work.h"
#include "storage/disk/byte_order.h"

namespace kvorum::storage {

inline void append_varint(uint64_t number, std::string& out) {
  char bytes[kMaxVarintBytes];
  store_varint(bytes, number);
  out.append(bytes, varint_size(number));
}

inline void append_sized(std::string_view text, std::string& out) {
  append_varint(text.size(), out);
  base::append_long(out, text);
}

// From the front of `bytes`. False: they are cut short.
[[nodiscard, gnu::always_inline]] inline bool take_bytes(std::string_view& bytes, uint64_t size,
                                                         std::string_view& text) {
  if (size > bytes.size()) return false;
  text = bytes.substr(0, size);
  bytes.remove_prefix(size);
  return true;
}

// As take_bytes, with the size read from a varint before the text.
[[nodiscard, gnu::always_inline]] inline bool take_sized(std::string_view& bytes,
                                                         std::string_view& text) {
  uint64_t size = 0;
  return take_varint(bytes, size) && take_bytes(bytes, size, text);
}

}  // namespace kvorum::storage
