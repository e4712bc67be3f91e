#include "storage/rdb/rdb_output.h"

#include <algorithm>
#include <bit>

#include "base/text.h"
#include "storage/disk/byte_order.h"

namespace kvorum::storage {
namespace {

void append_big_endian(uint64_t number, size_t bytes, std::string& out) {
  while (bytes-- > 0) out += static_cast<char>(number >> 8 * bytes);
}

}  // namespace

void append_rdb_length(uint64_t length, std::string& out) {
  if (length < 0x40) return append_big_endian(length, 1, out);
  if (length < 0x4000) return append_big_endian(0x4000 | length, 2, out);
  const bool fits_32_bits = length <= UINT32_MAX;
  out += fits_32_bits ? '\x80' : '\x81';
  append_big_endian(length, fits_32_bits ? 4 : 8, out);
}

void append_rdb_string(std::string_view text, std::string& out) {
  append_rdb_length(text.size(), out);
  base::append_long(out, text);
}

void append_rdb_number(uint64_t number, std::string& out, size_t bytes) {
  char all[sizeof(number)];
  store_little_endian(all, number);
  out.append(all, bytes);
}

void ListpackWriter::add_number(uint64_t number) {
  const size_t bits = 1 + static_cast<size_t>(std::bit_width(std::min(number, ~number)));
  if (number < 0x80) {
    append_big_endian(number, 1, elements_);
  } else if (bits <= 13) {
    append_big_endian(0xc000 | (number & 0x1fff), 2, elements_);
  } else {
    const size_t bytes = bits <= 32 ? (bits + 7) / 8 : 8;
    append_big_endian(bytes == 8 ? 0xf4 : 0xf1 + bytes - 2, 1, elements_);
    append_rdb_number(number, elements_, bytes);
  }
  end_element();
}

void ListpackWriter::add_text(std::string_view text) {
  constexpr size_t kMaxDigits = 20;
  const auto number = base::parse_integer<int64_t>(text.substr(0, kMaxDigits));
  if (number && std::to_string(*number) == text) return add_number(static_cast<uint64_t>(*number));
  if (text.size() < 0x40) {
    append_big_endian(0x80 | text.size(), 1, elements_);
  } else if (text.size() < 0x1000) {
    append_big_endian(0xe000 | text.size(), 2, elements_);
  } else {
    elements_ += '\xf0';
    append_rdb_number(text.size(), elements_, 4);
  }
  base::append_long(elements_, text);
  end_element();
}

// The element's length, as Redis 7.0 writes it: see take_length_behind in packed_elements.cc.
void ListpackWriter::end_element() {
  const uint64_t length = elements_.size() - ended_;
  size_t bytes = length < 128 ? 1 : varint_size(length + 1);
  for (uint64_t more = 0; bytes-- > 0; more = 0x80) {
    elements_ += static_cast<char>((length >> 7 * bytes & 0x7f) | more);
  }
  ended_ = elements_.size();
  ++count_;
  loop_.step(1 + length / 1024);
}

void ListpackWriter::append_to(std::string& out) const {
  const uint64_t bytes = sizeof(uint32_t) + sizeof(uint16_t) + elements_.size() + 1;
  append_rdb_length(bytes, out);
  append_rdb_number(bytes, out, sizeof(uint32_t));
  append_rdb_number(std::min<uint64_t>(count_, UINT16_MAX), out, sizeof(uint16_t));
  base::append_long(out, elements_);
  out += '\xff';
}

}  // namespace kvorum::storage
