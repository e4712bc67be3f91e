// The hashes and documents of a table that have changed, in that order, until the search indexes
// (storage/search/) have followed. A key that still waits is mostly not listed again. Belongs to
// the node's loop.
#pragma once

#include <array>
#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "storage/keyspace/entry.h"

namespace kvorum::storage {

class KeysToIndex {
 public:
  using Warn = std::function<void(const Entry&)>;

  // `warn` is called before an entry changes or goes, for the searches that are under way.
  explicit KeysToIndex(Warn warn) : warn_(std::move(warn)) {}

  // The entry has come.
  void note(const Entry& entry) {
    if (can_be_indexed(entry)) add(entry.key());
  }
  // The entry leaves the table, or is about to change in place.
  void note_end_of(const Entry& entry) {
    if (!can_be_indexed(entry) || closed_) return;
    warn_(entry);
    add(entry.key());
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
  static bool can_be_indexed(const Entry& entry) {
    return entry.type() == ValueType::kHash || entry.type() == ValueType::kDocument;
  }

  const Warn warn_;
  std::string rows_;
  // Positions count all bytes that were ever added, from 1 on.
  size_t begin_ = 1;                  // of rows_
  size_t first_ = 1;                  // of the oldest key that waits
  std::array<size_t, 256> recent_{};  // of the last key with this hash
  size_t size_ = 0;
  bool closed_ = false;
};

}  // namespace kvorum::storage
