#include "storage/search/extract.h"

#include "base/wide_vectors.h"

namespace kvorum::search {

// The loops compare only some bytes of each entry, and the compiler vectorises them.
bool TermCell::may_have_pair(TermNumber first, TermNumber second) const {
  constexpr size_t kMarkBytes = storage::varint_size(kFirstValueMark);
  constexpr uint8_t kEndOfMark = kFirstValueMark >> 7 * (kMarkBytes - 1);
  const auto first_byte_of = [](TermNumber term) {
    return static_cast<uint8_t>(term < 0x80 ? term : term | 0x80);
  };
  const uint8_t of_first = first_byte_of(first), of_second = first_byte_of(second);
  const size_t first_bytes = storage::varint_size(first);
  return base::with_wide_vectors([=, all = bytes] {
    const auto is = [all](size_t at, uint8_t byte) -> uint8_t {
      return static_cast<uint8_t>(all[at]) == byte ? 1 : 0;
    };
    const auto ends_entry = [all](size_t at) -> uint8_t {
      return static_cast<uint8_t>(all[at]) < 0x80 ? 1 : 0;
    };
    uint8_t found = 0;
    for (size_t at = 1; at + first_bytes < all.size(); ++at)
      found |= ends_entry(at - 1) & is(at, of_first) & is(at + first_bytes, of_second);
    for (size_t at = 1; at + first_bytes + kMarkBytes <= all.size(); ++at) {
      const size_t end = at + first_bytes + kMarkBytes - 1;
      found |=
          is(at, of_first) & is(end, kEndOfMark) & ~(ends_entry(end - 1) | ends_entry(end - 2));
    }
    return found != 0;
  });
}

}  // namespace kvorum::search
