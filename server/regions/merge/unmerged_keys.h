// The set of keys with changes from other regions that are logged, but perhaps not yet visible to
// clients. May give false positives, never false negatives. Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string_view>

#include "absl/container/btree_set.h"

namespace kvorum::server {

class UnmergedKeys {
 public:
  // Once the set exceeds `most_bytes`, contains() is true for every key.
  void add(int database, std::string_view key, size_t most_bytes) {
    if (all_) return;
    hashes_.insert(hash_of(database, key));
    if (memory_bytes() > most_bytes) add_all();
  }
  void add_all() {
    hashes_.clear();
    all_ = true;
  }
  void clear() {
    hashes_.clear();
    all_ = false;
  }

  [[nodiscard]] bool contains(int database, std::string_view key) const {
    return all_ || hashes_.contains(hash_of(database, key));
  }
  [[nodiscard]] size_t memory_bytes() const { return kBytesPerKey * hashes_.size(); }

 private:
  static constexpr size_t kBytesPerKey = 12;

  static uint64_t hash_of(int database, std::string_view key) {
    return std::hash<std::string_view>()(key) + database;
  }

  absl::btree_set<uint64_t> hashes_;  // a tree, as rehashing a large table would stall the loop
  bool all_ = false;
};

}  // namespace kvorum::server
