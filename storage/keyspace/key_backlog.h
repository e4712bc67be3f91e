// The hashes and documents of a table that have changed, in that order, until the search indexes
// (storage/search/) have followed. A key may be listed again. Belongs to the node's loop.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "storage/keyspace/entry.h"

namespace kvorum::storage {

class KeyBacklog {
 public:
  // The entry has come, gone or changed.
  void note(const Entry& entry) {
    if (entry.type() == ValueType::kHash || entry.type() == ValueType::kDocument) add(entry.key());
  }
  void add(std::string_view key);
  // The oldest key, valid until the next add() or compact(). REQUIRES: size() > 0.
  [[nodiscard]] std::string_view take();
  // Frees the keys that were taken.
  void compact();
  // Nobody takes keys any more, so none are kept.
  void close();

  [[nodiscard]] size_t size() const { return size_; }

 private:
  std::string rows_;
  size_t first_ = 0, last_ = 0;  // offsets in rows_, if size_ > 0
  size_t size_ = 0;
  bool closed_ = false;
};

}  // namespace kvorum::storage
