#include "storage/rdb/packed_elements.h"

#include <bit>
#include <charconv>
#include <cstddef>
#include <cstdint>

#include "storage/disk/byte_order.h"
#include "storage/disk/sized_bytes.h"

namespace kvorum::storage {
namespace {

constexpr uint8_t kEnd = 0xff;
constexpr uint8_t kLongLength = 0xfe;        // four bytes with the length follow
constexpr uint16_t kUncounted = UINT16_MAX;  // in the place of a count that does not fit

// An element that was taken. Text points into the collection, a number is printed here.
class Element {
 public:
  [[nodiscard]] std::string_view text() const { return text_; }

  bool take_text(std::string_view& from, uint64_t size) { return take_bytes(from, size, text_); }
  template <typename Integer>
  bool take_number(std::string_view& from) {
    Integer number = 0;
    if (!take_little_endian(from, number)) return false;
    set_number(number);
    return true;
  }
  bool take_number_of_3_bytes(std::string_view& from) {
    std::string_view bytes;
    if (!take_bytes(from, 3, bytes)) return false;
    const auto low = load_little_endian<uint16_t>(bytes.data());
    const auto high = static_cast<int8_t>(bytes[2]);
    set_number(int64_t{high} * 65536 + low);
    return true;
  }
  void set_number(int64_t number) {
    const char* end = std::to_chars(digits_, digits_ + sizeof(digits_), number).ptr;
    text_ = {digits_, static_cast<size_t>(end - digits_)};
  }

 private:
  std::string_view text_;
  char digits_[20];
};

// A ziplist's element, behind the length of the one before it.
bool take_from_ziplist(std::string_view& from, Element& element) {
  uint8_t head = 0;
  if (!take_little_endian(from, head)) return false;
  if (head < 0x40) return element.take_text(from, head);
  if (head < 0x80) {
    uint8_t low = 0;
    return take_little_endian(from, low) &&
           element.take_text(from, uint64_t{head & 0x3fu} << 8 | low);
  }
  switch (head) {
    case 0x80: {
      uint32_t big_endian = 0;
      return take_little_endian(from, big_endian) &&
             element.take_text(from, std::byteswap(big_endian));
    }
    case 0xc0:
      return element.take_number<int16_t>(from);
    case 0xd0:
      return element.take_number<int32_t>(from);
    case 0xe0:
      return element.take_number<int64_t>(from);
    case 0xf0:
      return element.take_number_of_3_bytes(from);
    case 0xfe:
      return element.take_number<int8_t>(from);
    default:  // 0 to 12 are in the byte itself
      if (head < 0xf1 || head > 0xfd) return false;
      element.set_number(head - 0xf1);
      return true;
  }
}

bool take_from_listpack(std::string_view& from, Element& element) {
  uint8_t head = 0;
  uint8_t low = 0;
  if (!take_little_endian(from, head)) return false;
  if (head < 0x80) {
    element.set_number(head);
    return true;
  }
  if (head < 0xc0) return element.take_text(from, head & 0x3f);
  if (head < 0xf0) {
    if (!take_little_endian(from, low)) return false;
    if (head >= 0xe0) return element.take_text(from, uint64_t{head & 0x0fu} << 8 | low);
    const int number = (head & 0x1f) << 8 | low;  // of 13 bits, the first one the sign
    element.set_number(number < 4096 ? number : number - 8192);
    return true;
  }
  switch (head) {
    case 0xf0: {
      uint32_t size = 0;
      return take_little_endian(from, size) && element.take_text(from, size);
    }
    case 0xf1:
      return element.take_number<int16_t>(from);
    case 0xf2:
      return element.take_number_of_3_bytes(from);
    case 0xf3:
      return element.take_number<int32_t>(from);
    case 0xf4:
      return element.take_number<int64_t>(from);
    default:
      return false;
  }
}

// Behind each element of a listpack is its length, for those who read backwards: seven bits a byte.
// Older servers put a zero in front of 2^14 - 1, 2^21 - 1 and 2^28 - 1, newer ones do not.
bool take_length_behind(std::string_view& from, size_t length) {
  std::string_view ignored;
  return take_bytes(from, varint_size(from.starts_with('\0') ? length + 1 : length), ignored);
}

bool take_zipmap_length(std::string_view& from, uint32_t& size) {
  uint8_t head = 0;
  if (!take_little_endian(from, head) || head == kEnd) return false;
  size = head;
  return head != kLongLength || take_little_endian(from, size);
}

}  // namespace

bool visit_ziplist(std::string_view bytes, VisitElement visit) {
  const size_t size = bytes.size();
  uint32_t said_size = 0;
  uint32_t last = 0;  // where the last element begins
  uint16_t said_count = 0;
  if (!take_little_endian(bytes, said_size) || !take_little_endian(bytes, last) ||
      !take_little_endian(bytes, said_count) || said_size != size) {
    return false;
  }
  Element element;
  std::string_view length_before;
  for (uint64_t count = 0;; ++count) {
    uint8_t head = 0;
    if (!take_little_endian(bytes, head)) return false;
    if (head == kEnd) {
      return bytes.empty() && (said_count == kUncounted || said_count == count);
    }
    if (head == kLongLength && !take_bytes(bytes, 4, length_before)) return false;
    if (!take_from_ziplist(bytes, element) || !visit(element.text())) return false;
  }
}

bool visit_listpack(std::string_view bytes, VisitElement visit) {
  const size_t size = bytes.size();
  uint32_t said_size = 0;
  uint16_t said_count = 0;
  if (!take_little_endian(bytes, said_size) || !take_little_endian(bytes, said_count) ||
      said_size != size) {
    return false;
  }
  Element element;
  for (uint64_t count = 0;; ++count) {
    if (bytes.empty()) return false;
    if (static_cast<uint8_t>(bytes.front()) == kEnd) {
      return bytes.size() == 1 && (said_count == kUncounted || said_count == count);
    }
    const size_t before = bytes.size();
    if (!take_from_listpack(bytes, element)) return false;
    if (!take_length_behind(bytes, before - bytes.size()) || !visit(element.text())) {
      return false;
    }
  }
}

bool visit_intset(std::string_view bytes, VisitElement visit) {
  uint32_t width = 0;
  uint32_t count = 0;
  if (!take_little_endian(bytes, width) || !take_little_endian(bytes, count) ||
      bytes.size() != uint64_t{width} * count) {
    return false;
  }
  Element element;
  while (!bytes.empty()) {
    const bool taken = width == 2   ? element.take_number<int16_t>(bytes)
                       : width == 4 ? element.take_number<int32_t>(bytes)
                                    : width == 8 && element.take_number<int64_t>(bytes);
    if (!taken || !visit(element.text())) return false;
  }
  return true;
}

bool visit_zipmap(std::string_view bytes, VisitElement visit) {
  uint8_t said_count = 0;
  if (!take_little_endian(bytes, said_count)) return false;
  for (uint64_t count = 0;; ++count) {
    if (bytes.size() == 1 && static_cast<uint8_t>(bytes.front()) == kEnd) {
      return said_count >= kLongLength || said_count == count;
    }
    uint32_t size = 0;
    std::string_view text;
    if (!take_zipmap_length(bytes, size) || !take_bytes(bytes, size, text) || !visit(text)) {
      return false;
    }
    // A value may have become shorter: then bytes behind it are unused.
    uint8_t unused = 0;
    if (!take_zipmap_length(bytes, size) || !take_little_endian(bytes, unused) ||
        !take_bytes(bytes, size, text) || !visit(text) || !take_bytes(bytes, unused, text)) {
      return false;
    }
  }
}

}  // namespace kvorum::storage
