#include "storage/rdb/rdb_output.h"

#include <algorithm>
#include <bit>

#include "base/long_work.h"
#include "base/text.h"
#include "storage/disk/byte_order.h"

namespace kvorum::storage {
namespace {

void append_big_endian(uint64_t number, size_t bytes, std::string& out) {
  while (bytes-- > 0) out += static_cast<char>(number >> 8 * bytes);
}

base::Steps copy_with_pauses(ByteRange bytes, std::string& out) {
  do {
    if (out.size() >= kRdbPartBytes) co_await std::suspend_always();
    out += bytes.take(ByteSource::kPageBytes).view();
  } while (!bytes.empty());
}

// Most strings are short, and a coroutine for each would cost more than the copying.
bool needs_no_pause(ByteRange bytes, const std::string& out) {
  return bytes.size() <= ByteSource::kPageBytes && out.size() < kRdbPartBytes;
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

base::Steps write_rdb_bytes(ByteRange bytes, std::string& out) {
  if (!needs_no_pause(bytes, out)) return copy_with_pauses(bytes, out);
  out += bytes.view();
  return {};
}

base::Steps write_rdb_string(ByteRange text, std::string& out) {
  append_rdb_length(text.size(), out);
  return write_rdb_bytes(text, out);
}

void append_listpack_head(uint64_t element_bytes, uint64_t count, std::string& out) {
  const uint64_t bytes = sizeof(uint32_t) + sizeof(uint16_t) + element_bytes + sizeof(kListpackEnd);
  append_rdb_length(bytes, out);
  append_rdb_number(bytes, out, sizeof(uint32_t));
  append_rdb_number(std::min<uint64_t>(count, UINT16_MAX), out, sizeof(uint16_t));
}

void ListpackWriter::add_number(uint64_t number) {
  const size_t begin = out_.size();
  const size_t bits = 1 + static_cast<size_t>(std::bit_width(std::min(number, ~number)));
  if (number < 0x80) {
    append_big_endian(number, 1, out_);
  } else if (bits <= 13) {
    append_big_endian(0xc000 | (number & 0x1fff), 2, out_);
  } else {
    const size_t bytes = bits <= 32 ? (bits + 7) / 8 : 8;
    append_big_endian(bytes == 8 ? 0xf4 : 0xf1 + bytes - 2, 1, out_);
    append_rdb_number(number, out_, bytes);
  }
  end_element(out_.size() - begin);
}

base::Steps ListpackWriter::add_text(ByteRange text) {
  if (!needs_no_pause(text, out_)) return add_with_pauses(text);
  add_short_text(text.view());
  return {};
}

base::Steps ListpackWriter::add_with_pauses(ByteRange text) {
  co_await pause_if_full(out_);
  if (text.size() <= ByteSource::kPageBytes) co_return add_short_text(text.view());
  const size_t head_bytes = begin_text(text.size());
  co_await write_rdb_bytes(text, out_);
  end_element(head_bytes + text.size());
}

void ListpackWriter::add_short_text(std::string_view text) {
  constexpr size_t kMaxDigits = 20;
  const auto number = base::parse_integer<int64_t>(text.substr(0, kMaxDigits));
  if (number && std::to_string(*number) == text) return add_number(static_cast<uint64_t>(*number));
  const size_t head_bytes = begin_text(text.size());
  out_ += text;
  end_element(head_bytes + text.size());
}

// Returns how many bytes it has appended.
size_t ListpackWriter::begin_text(uint64_t size) {
  const size_t begin = out_.size();
  if (size < 0x40) {
    append_big_endian(0x80 | size, 1, out_);
  } else if (size < 0x1000) {
    append_big_endian(0xe000 | size, 2, out_);
  } else {
    out_ += '\xf0';
    append_rdb_number(size, out_, 4);
  }
  return out_.size() - begin;
}

// The element's length, as Redis 7.0 writes it: see take_length_behind in packed_elements.cc.
void ListpackWriter::end_element(uint64_t length) {
  size_t bytes = length < 128 ? 1 : varint_size(length + 1);
  for (uint64_t more = 0; bytes-- > 0; more = 0x80) {
    out_ += static_cast<char>((length >> 7 * bytes & 0x7f) | more);
  }
  ++count_;
}

}  // namespace kvorum::storage
