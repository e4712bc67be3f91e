#include "storage/search/index_memory.h"

#include <utility>

namespace kvorum::search {

void IndexMemory::begin_changes(const storage::Keyspace& keyspace) {
  most_bytes_ = SIZE_MAX;
  if (data_limit_bytes_ == SIZE_MAX) return;
  size_t others = keyspace.kept_bytes() - keyspace.index_bytes();
  for (const auto& index : dropped_) others += index->memory_bytes();
  most_bytes_ = data_limit_bytes_ - std::min(data_limit_bytes_, others);
}

void IndexMemory::drop(std::unique_ptr<Index> index) {
  const size_t bytes = index->memory_bytes();
  bytes_ -= bytes;
  most_bytes_ -= std::min(most_bytes_, bytes);  // it is freed only later
  index->end_readers();
  dropped_.push_back(std::move(index));
}

bool IndexMemory::release_some() {
  if (!dropped_.empty() && !dropped_.back()->release()) dropped_.pop_back();
  return !dropped_.empty();
}

}  // namespace kvorum::search
