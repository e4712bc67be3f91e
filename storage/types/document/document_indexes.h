// Gives long documents an index (storage/json/index.h) when they are first searched, and limits the
// memory of all. An index is attached to its document's string, follows its edits, and goes with
// it. It is this node's own: no record or snapshot has it. Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>

#include "storage/json/scanner.h"

namespace kvorum::json {
struct IndexMemory;
}

namespace kvorum::storage {

class Entry;

class DocumentIndexes {
 public:
  // Scanning a shorter document takes a few microseconds.
  static constexpr size_t kLeastIndexedBytes = size_t{16} << 10;

  DocumentIndexes();

  // Valid until the document changes, or another function of this class is called.
  [[nodiscard]] json::Document open(const Entry& document);
  // Drops indexes that were not used lately, until the others fit. One always stays.
  void set_limit(size_t bytes);

  [[nodiscard]] size_t memory_bytes() const;
  [[nodiscard]] static size_t memory_bytes_of(const Entry& entry);

 private:
  class Attached;

  void drop_unused(size_t kept);

  const std::shared_ptr<json::IndexMemory> memory_;
  std::deque<std::weak_ptr<Attached>> queue_;  // the next to be dropped comes first
  size_t next_purge_size_ = 0;
  uint64_t misses_ = 0;
};

}  // namespace kvorum::storage
