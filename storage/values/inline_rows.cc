#include "storage/values/inline_rows.h"

#include <cstring>
#include <string>

#include "base/check.h"
#include "storage/values/list_hash.h"

namespace kvorum::storage {

InlineRows::InlineRows(ValueType type, uint64_t seed, std::string_view rows)
    : type_(type), seed_(seed) {
  CHECK(splice(0, 0, rows));
}

bool InlineRows::change(std::string_view change) {
  if (change.size() > kMaxInlineRows) return false;
  const auto kind = static_cast<CollectionChange>(change.front());
  change.remove_prefix(1);
  if (kind == CollectionChange::kExchange) return exchange(change);
  if (kind == CollectionChange::kExpire) return expire(change);
  if (kind == CollectionChange::kTakeDue) {
    take_due(change);
    return true;
  }
  const bool puts = kind == CollectionChange::kPut;
  if (!puts && kind != CollectionChange::kTake) return false;
  const RowTail tail = puts ? row_tail(type_) : RowTail::kNothing;
  for (Row row; !change.empty();) {
    const auto bytes = static_cast<size_t>(load_row(change.data(), tail, row) - change.data());
    if (!puts) {
      take(row.name);
    } else if (!put(row, change.substr(0, bytes))) {
      return false;
    }
    change.remove_prefix(bytes);
  }
  return true;
}

bool InlineRows::put(const Row& row, std::string_view bytes) {
  if (type_ == ValueType::kSortedSet) {
    take(row.name);
    return splice(elements().lower_bound(row.score, row.name).offset(), 0, bytes);
  }
  wrote_expiry_ |= row.expiry_ms != 0;
  const Elements::Place old = elements().find(row.name);
  return splice(old.offset(), old.at_end() ? 0 : old.bytes().size(), bytes);
}

void InlineRows::take(std::string_view name) {
  const Elements::Place old = elements().find(name);
  if (!old.at_end()) splice(old.offset(), old.bytes().size(), {});
}

bool InlineRows::exchange(std::string_view change) {
  // There are no more rows than bytes, and at_rank() stops at the end: no need to count them.
  const auto [rank, removed] = take_exchanged_range(change, size_);
  const size_t begin = elements().at_rank(rank).offset();
  const Elements behind = inline_elements(type_, 0, rows().substr(begin));
  return splice(begin, behind.at_rank(removed).offset(), change);
}

bool InlineRows::expire(std::string_view change) {
  ExpiryMs expiry_ms = 0;
  CHECK(take_field_expiry(change, expiry_ms));
  for (Row field; take_row(change, RowTail::kNothing, field);) {
    const Elements::Place old = elements().find(field.name);
    if (old.at_end()) continue;
    field.value = old.row().value;
    field.expiry_ms = expiry_ms;
    std::string bytes;
    append_row(field, RowTail::kValue, bytes);
    if (!put(field, bytes)) return false;
  }
  return true;
}

void InlineRows::take_due(std::string_view change) {
  DueFields due;
  CHECK(parse_due_fields(change, due));
  for (uint64_t left = count_due(rows(), due); left > 0; --left) take(first_to_expire(rows()).name);
}

RowsHash InlineRows::hash_after_splice(RowsHash all, size_t offset, size_t removed,
                                       std::string_view added) const {
  using list_hash::add;
  using list_hash::shift;
  using list_hash::subtract;
  const RowsHash old_run = hash_of(rows().substr(offset, removed)), new_run = hash_of(added);
  const uint64_t count = all.rows - old_run.rows + new_run.rows;
  if (type_ != ValueType::kList) return {all.hash - old_run.hash + new_run.hash, count};
  // A list's hash covers positions, so the rows after the splice shift. At either end of the list,
  // no other row is read.
  const bool is_at_end = offset + removed == size_;
  const RowsHash front =
      is_at_end ? RowsHash{.rows = all.rows - old_run.rows} : hash_of(rows().substr(0, offset));
  const auto rank = static_cast<int64_t>(front.rows);
  const uint64_t unchanged = subtract(all.hash, shift(old_run.hash, rank));
  const uint64_t before = is_at_end ? unchanged : front.hash;
  const auto growth = static_cast<int64_t>(new_run.rows) - static_cast<int64_t>(old_run.rows);
  const uint64_t after = shift(subtract(unchanged, before), growth);
  return {add(add(before, shift(new_run.hash, rank)), after), count};
}

bool InlineRows::splice(size_t offset, size_t removed, std::string_view added) {
  if (size_ - removed + added.size() > bytes_.size()) return false;
  if (hash_.has_value()) hash_ = hash_after_splice(*hash_, offset, removed, added);
  char* const at = bytes_.data() + offset;
  std::memmove(at + added.size(), at + removed, size_ - offset - removed);
  added.copy(at, added.size());
  size_ += added.size() - removed;
  return true;
}

}  // namespace kvorum::storage
