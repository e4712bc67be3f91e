#include "storage/rdb/row_builder.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <vector>

#include "base/long_work.h"
#include "base/text.h"
#include "storage/rdb/rdb_input.h"
#include "storage/values/collection.h"
#include "storage/values/digest.h"

namespace kvorum::storage {

bool parse_score(std::string_view text, double& score) {
  const char* const end = text.data() + text.size();
  const auto parsed = std::from_chars(text.data(), end, score);
  return parsed.ec == std::errc() && parsed.ptr == end;
}

RowBuilder::RowBuilder(ValueType type, uint64_t max_bytes, bool with_expiry)
    : tail_(row_tail(type)),
      unique_(type != ValueType::kList),
      max_bytes_(std::min<uint64_t>(max_bytes, UINT32_MAX)),
      elements_per_row_((tail_ == RowTail::kNothing ? 1 : 2) + (with_expiry ? 1 : 0)) {}

bool RowBuilder::add(std::string_view element) {
  if (held_count_ + 1 < elements_per_row_) {
    held_[held_count_++] = element;
    return true;
  }
  held_count_ = 0;
  switch (elements_per_row_) {
    case 1:
      return add_row({.name = element});
    case 2: {
      if (tail_ == RowTail::kValue) return add_row({.name = held_[0], .value = element});
      double score = 0;
      if (!parse_score(element, score)) return refuse("a score that is no number");
      return add_row({.name = held_[0], .score = score});
    }
    default: {
      const auto expiry_ms = base::parse_integer<ExpiryMs>(element);
      if (!expiry_ms.has_value()) return refuse("an expiry that is no number");
      return add_row({.name = held_[0], .value = held_[1], .expiry_ms = *expiry_ms});
    }
  }
}

bool RowBuilder::add_row(const Row& row) {
  if (std::isnan(row.score)) return refuse("a score that is no number");
  if (row.expiry_ms < 0) return refuse("an expiry before 1970");
  if (row.name.size() + row.value.size() > max_bytes_ - rows_.size())
    return refuse(kRdbValueTooLarge);
  Row added = row;
  // Only Valkey allows more than the year 10889. Redis would refuse the DUMP of such a field.
  added.expiry_ms = std::min(added.expiry_ms, (ExpiryMs{1} << 48) - 1);
  append_row(added, tail_, rows_);
  if (rows_.size() > max_bytes_) return refuse(kRdbValueTooLarge);
  ++row_count_;
  return true;
}

bool RowBuilder::finish() {
  if (held_count_ != 0) return refuse("a field or member without its value, score or expiry");
  return !has_duplicates() || refuse("the same name twice");
}

std::string_view RowBuilder::name_at(uint32_t offset) const {
  Row row;
  load_row(rows_.data() + offset, tail_, row);
  return row.name;
}

bool RowBuilder::has_duplicates() const {
  if (!unique_ || row_count_ < 2) return false;
  struct Name {
    uint32_t hash;
    uint32_t at;
  };
  std::vector<Name> names;
  names.reserve(row_count_);
  base::LongLoop loop;
  for (const char* at = rows_.data(); at < rows_.data() + rows_.size(); loop.step()) {
    Row row;
    const auto offset = static_cast<uint32_t>(at - rows_.data());
    at = load_row(at, tail_, row);
    names.push_back({static_cast<uint32_t>(hash_key(row.name, 0)), offset});
  }
  // Mostly the hashes decide: the names themselves lie all over the memory.
  std::sort(names.begin(), names.end(), [&](const Name& a, const Name& b) {
    loop.step();
    return a.hash != b.hash ? a.hash < b.hash : name_at(a.at) < name_at(b.at);
  });
  return std::adjacent_find(names.begin(), names.end(), [&](const Name& a, const Name& b) {
           return a.hash == b.hash && name_at(a.at) == name_at(b.at);
         }) != names.end();
}

}  // namespace kvorum::storage
