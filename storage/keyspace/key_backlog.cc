#include "storage/keyspace/key_backlog.h"

#include "base/check.h"
#include "storage/values/row.h"

namespace kvorum::storage {

void KeyBacklog::add(std::string_view key) {
  if (closed_) return;
  if (size_ > 0) {
    Row last;
    load_row(rows_.data() + last_, RowTail::kNothing, last);
    if (last.name == key) return;
  }
  last_ = rows_.size();
  append_row({.name = key}, RowTail::kNothing, rows_);
  ++size_;
}

std::string_view KeyBacklog::take() {
  CHECK(size_ > 0);
  Row row;
  const char* const next = load_row(rows_.data() + first_, RowTail::kNothing, row);
  first_ = static_cast<size_t>(next - rows_.data());
  --size_;
  return row.name;
}

void KeyBacklog::compact() {
  constexpr size_t kKeptBytes = 64 << 10;
  if (first_ <= rows_.size() / 2) return;
  rows_.erase(0, first_);
  last_ = size_ == 0 ? 0 : last_ - first_;
  first_ = 0;
  if (rows_.capacity() > kKeptBytes + 4 * rows_.size()) rows_.shrink_to_fit();
}

void KeyBacklog::close() {
  closed_ = true;
  size_ = 0;
  first_ = rows_.size();
  compact();
}

}  // namespace kvorum::storage
