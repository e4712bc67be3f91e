#include "storage/values/field_expiry.h"

#include <algorithm>
#include <bit>
#include <tuple>

#include "base/check.h"
#include "base/long_work.h"
#include "storage/disk/byte_order.h"
#include "storage/disk/sized_bytes.h"
#include "storage/values/collection.h"

namespace kvorum::storage {

void begin_expire(ExpiryMs expiry_ms, std::string& change) {
  change += static_cast<char>(CollectionChange::kExpire);
  append_little_endian(expiry_ms, change);
}

std::string encode_due_fields(const DueFields& due) {
  std::string change(1, static_cast<char>(CollectionChange::kTakeDue));
  append_little_endian(due.until_ms, change);
  append_varint(due.most, change);
  return change;
}

bool take_field_expiry(std::string_view& change, ExpiryMs& expiry_ms) {
  return take_little_endian(change, expiry_ms);
}

bool parse_due_fields(std::string_view& change, DueFields& due) {
  return take_field_expiry(change, due.until_ms) && take_varint(change, due.most);
}

Row first_to_expire(std::string_view rows) {
  Row first;
  Row row;
  for (const char* at = rows.data(); at < rows.data() + rows.size();) {
    at = load_row(at, RowTail::kValue, row);
    if (row.expiry_ms == 0) continue;
    const bool sooner = std::tie(row.expiry_ms, row.name) < std::tie(first.expiry_ms, first.name);
    if (first.expiry_ms == 0 || sooner) first = row;
  }
  return first;
}

uint64_t count_due(std::string_view rows, const DueFields& due) {
  uint64_t count = 0;
  Row row;
  for (const char* at = rows.data(); at < rows.data() + rows.size();) {
    at = load_row(at, RowTail::kValue, row);
    if (due.covers(row.expiry_ms)) ++count;
  }
  return std::min(count, due.most);
}

namespace expiry_tree {

namespace {

constexpr uint64_t kSignBit = uint64_t{1} << 63;

// A name in the tree is the expiry, written so that bytes sort as times do, and the field's name.
std::string timed_name(const Row& field) {
  std::string name;
  append_little_endian(std::byteswap(static_cast<uint64_t>(field.expiry_ms) ^ kSignBit), name);
  base::append_long(name, field.name);
  return name;
}

std::string timed_name_of_row(std::string_view row) {
  Row field;
  load_row(row.data(), RowTail::kValue, field);
  return timed_name(field);
}

}  // namespace

Tree make() { return {Elements::Order::kName, RowTail::kNothing, 0}; }

void add(Tree& tree, std::string_view row) {
  std::string bytes;
  append_row({.name = timed_name_of_row(row)}, RowTail::kNothing, bytes);
  tree.insert(bytes);
}

void remove(Tree& tree, std::string_view row) {
  const std::string name = timed_name_of_row(row);
  Elements::Place place = tree.begin();  // where fields go when they are due
  if (place.row().name != name) place = tree.lower_bound(name);
  CHECK(!place.at_end() && place.row().name == name);
  tree.erase(place);
}

Row first_to_expire(const Tree& tree) {
  if (tree.size() == 0) return {};
  const std::string_view name = tree.begin().row().name;
  const uint64_t time = std::byteswap(load_little_endian<uint64_t>(name.data())) ^ kSignBit;
  return {.name = name.substr(sizeof(time)), .expiry_ms = static_cast<ExpiryMs>(time)};
}

uint64_t count_due(const Tree& tree, const DueFields& due) {
  if (due.until_ms == INT64_MAX) return std::min(tree.size(), due.most);
  const Elements::Place later = tree.lower_bound(timed_name({.expiry_ms = due.until_ms + 1}));
  return std::min(tree.rank_of(later), due.most);
}

std::vector<std::string_view> due_names(const Tree& tree, const DueFields& due) {
  std::vector<std::string_view> names(count_due(tree, due));
  base::LongLoop loop;
  Elements::Place place = tree.begin();
  for (size_t i = 0; i < names.size(); ++i, place.next(), loop.step()) {
    names[i] = place.row().name.substr(sizeof(ExpiryMs));
  }
  return names;
}

}  // namespace expiry_tree

}  // namespace kvorum::storage
