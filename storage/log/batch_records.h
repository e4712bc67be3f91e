// The records of one frame on their way to the disk. Short ones are copied into one buffer. Long
// ones stay in their own, which the links to followers share. One thread at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "storage/log/record.h"

namespace kvorum::storage {

class BatchRecords {
 public:
  void append(std::string_view record) { copied_.append(record); }
  void append(std::shared_ptr<const std::string> record);
  // REQUIRES: there are at least so many.
  void keep_first(uint64_t records);
  // Keeps the buffer for the next batch.
  void clear();

  size_t bytes() const { return copied_.size() + shared_bytes_; }
  bool empty() const { return bytes() == 0; }
  size_t capacity() const { return copied_.capacity(); }

  // Appends all bytes to `pieces`, in order.
  void gather(std::vector<std::string_view>& pieces) const;
  // crc32c(all bytes, before). REQUIRES: the records are of this incarnation.
  uint32_t checksum(const Incarnation& incarnation, uint32_t before) const;

 private:
  struct Shared {
    size_t at;  // it comes before this byte of copied_
    std::shared_ptr<const std::string> record;
  };
  template <class Visit>
  void for_each_piece(const Visit& visit) const;

  std::string copied_;
  std::vector<Shared> shared_;
  size_t shared_bytes_ = 0;
};

}  // namespace kvorum::storage
