#include "storage/keyspace/keys_to_index.h"

#include "base/check.h"
#include "storage/values/digest.h"
#include "storage/values/row.h"

namespace kvorum::storage {

void KeysToIndex::add(std::string_view key) {
  if (closed_) return;
  size_t& recent = recent_[hash_key(key, 0) % recent_.size()];
  if (recent >= first_) {
    Row waiting;
    load_row(&rows_[recent - begin_], RowTail::kNothing, waiting);
    if (waiting.name == key) return;
  }
  recent = begin_ + rows_.size();
  append_row({.name = key}, RowTail::kNothing, rows_);
  ++size_;
}

std::string_view KeysToIndex::take() {
  CHECK(size_ > 0);
  Row row;
  const char* const next = load_row(&rows_[first_ - begin_], RowTail::kNothing, row);
  first_ = begin_ + static_cast<size_t>(next - rows_.data());
  --size_;
  return row.name;
}

void KeysToIndex::compact() {
  constexpr size_t kKeptBytes = 64 << 10;
  if (first_ - begin_ <= rows_.size() / 2) return;
  rows_.erase(0, first_ - begin_);
  begin_ = first_;
  if (rows_.capacity() > kKeptBytes + 4 * rows_.size()) rows_.shrink_to_fit();
}

void KeysToIndex::close() {
  closed_ = true;
  size_ = 0;
  first_ = begin_ + rows_.size();
  compact();
}

}  // namespace kvorum::storage
