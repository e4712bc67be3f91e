// Counts the memory of a node's search indexes, says how much more they may take, and frees dropped
// ones a little at a time. Belongs to the node's loop.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "base/long_work.h"
#include "storage/keyspace/keyspace.h"
#include "storage/search/index.h"

namespace kvorum::search {

class IndexMemory {
 public:
  // Of the indexes in use.
  [[nodiscard]] size_t bytes() const { return bytes_; }
  // An index that would take the keyspace's kept_bytes() above this is given up. Its definition is
  // in the log, so otherwise one command could kill every node, at every start.
  // The last `margin_bytes` of it are not for what an index can do without.
  void set_data_limit(size_t bytes, size_t margin_bytes) {
    data_limit_bytes_ = bytes;
    margin_bytes_ = margin_bytes;
  }

  // The limit applies only between these two calls.
  void begin_changes(const storage::Keyspace& keyspace) {
    most_bytes_ = SIZE_MAX;
    if (data_limit_bytes_ == SIZE_MAX) return;
    const size_t key_bytes = keyspace.kept_bytes() - keyspace.index_bytes();
    // Writes may take the room of a dropped index at once. That must not cost another index.
    for (;; release_some(), base::keep_alive()) {
      size_t others = key_bytes;
      for (const auto& index : dropped_) others += index->memory_bytes();
      most_bytes_ = data_limit_bytes_ - std::min(data_limit_bytes_, others);
      if (dropped_.empty() || room_bytes() >= margin_bytes_ / 2) return;
    }
  }
  void end_changes() { most_bytes_ = SIZE_MAX; }
  [[nodiscard]] size_t room_bytes() const { return most_bytes_ - std::min(most_bytes_, bytes_); }
  [[nodiscard]] size_t spare_bytes() const {
    return room_bytes() - std::min(room_bytes(), margin_bytes_);
  }

  void add(const Index& index) { bytes_ += index.memory_bytes(); }
  // Counts a change of one index. False: it has grown beyond the limit.
  [[nodiscard]] bool resize(size_t before, size_t after) {
    bytes_ += after - before;
    return after <= before || bytes_ <= most_bytes_;
  }
  void drop(std::unique_ptr<Index> index) {
    const size_t bytes = index->memory_bytes();
    bytes_ -= bytes;
    most_bytes_ -= std::min(most_bytes_, bytes);  // it is freed only later
    index->end_readers();
    dropped_.push_back(std::move(index));
  }

  [[nodiscard]] bool has_dropped() const { return !dropped_.empty(); }
  // Frees a little of the dropped indexes. True: there is more.
  bool release_some() {
    if (!dropped_.empty() && !dropped_.back()->release()) dropped_.pop_back();
    return !dropped_.empty();
  }

 private:
  size_t bytes_ = 0;
  size_t data_limit_bytes_ = SIZE_MAX, margin_bytes_ = 0;
  size_t most_bytes_ = SIZE_MAX;  // for bytes_, during changes
  std::vector<std::unique_ptr<Index>> dropped_;
};

}  // namespace kvorum::search
