#include "storage/search/extract.h"

#include <array>

namespace kvorum::search {

void append_occurrences(const Occurrences& occurrences, std::string& out) {
  std::array<char, size_t{3} * storage::kMaxVarintBytes> bytes;
  char* end = storage::store_varint(bytes.data(), occurrences.frequency);
  end = storage::store_varint(end, absl::Uint128Low64(occurrences.fields));
  if (const uint64_t high = absl::Uint128High64(occurrences.fields); high != 0)
    end = storage::store_varint(end, high);
  out.append(bytes.data(), end);
}

Occurrences load_occurrences(std::string_view value) {
  using storage::row_format::load_varint;
  if (value.empty()) return {1, kAllTextFields};
  uint64_t frequency = 0, low = 0, high = 0;
  const char* const rest = load_varint(load_varint(value.data(), frequency), low);
  if (rest != value.data() + value.size()) load_varint(rest, high);
  return {frequency, absl::MakeUint128(high, low)};
}

}  // namespace kvorum::search
