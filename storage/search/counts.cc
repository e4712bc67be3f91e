#include "storage/search/counts.h"

#include <utility>

#include "base/long_work.h"
#include "storage/regions/fields.h"

namespace kvorum::search {

uint64_t Counts::overall(Of what, std::string_view which, uint64_t own) {
  std::string name(1, std::to_underlying(what));
  name += which;
  if (!has_sums_) return numbers_[std::move(name)] = own;
  const auto found = numbers_.find(name);
  return found == numbers_.end() ? own : found->second;
}

std::string Counts::encode() const {
  std::string bytes;
  base::LongLoop loop;
  for (const auto& [name, number] : numbers_) {
    storage::append_sized(name, bytes);
    storage::append_varint(number, bytes);
    loop.step();
  }
  return bytes;
}

bool Counts::add(std::string_view encoded) {
  has_sums_ = true;
  storage::FieldReader fields(encoded);
  for (base::LongLoop loop; !fields.rest().empty(); loop.step(4)) {
    uint64_t& sum = numbers_[std::string(fields.text())];
    sum += fields.number();
  }
  return fields.ok();
}

}  // namespace kvorum::search
