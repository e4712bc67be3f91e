// Reads bytes that are in memory or in a file in the same way, so that a value of any size can be
// parsed with little memory. One thread; blocks on the disk.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "base/long_work.h"
#include "storage/disk/byte_order.h"
#include "storage/disk/file_system.h"

namespace kvorum::storage {

// The first error is kept, and every later read returns nothing. So a parser simply comes to an
// early end, and its caller checks status() before it uses the result.
class ByteSource {
 public:
  // Longer ranges should be read in pieces of this size.
  static constexpr size_t kPageBytes = size_t{32} << 10;

  explicit ByteSource(std::string_view bytes) : window_(bytes) {}
  explicit ByteSource(const File& file) : file_(&file) {}
  ByteSource(const ByteSource&) = delete;
  ByteSource& operator=(const ByteSource&) = delete;

  // Valid until the next read. Calls the keep-alive.
  [[nodiscard]] std::string_view read(uint64_t offset, size_t size) {
    loop_.step_over(size);
    if (offset < window_offset_ || offset + size > window_offset_ + window_.size()) {
      if (!move_window(offset, size)) return {};
    }
    return {window_.data() + (offset - window_offset_), size};
  }
  void fail(const absl::Status& status);
  [[nodiscard]] const absl::Status& status() const { return status_; }
  [[nodiscard]] bool in_memory() const { return file_ == nullptr; }

 private:
  struct Page {
    uint64_t offset = 0;
    std::string bytes;
  };

  bool move_window(uint64_t offset, size_t size);

  const File* const file_ = nullptr;
  std::string_view window_;  // all bytes in memory, or one of the pages
  uint64_t window_offset_ = 0;
  std::array<Page, 8> pages_;  // several, as a parser may read at a few places in turn
  size_t pages_read_ = 0;
  base::LongLoop loop_;
  absl::Status status_;
};

// Like a string_view of a part of a source: cheap to copy, and consumed from the front.
class ByteRange {
 public:
  ByteRange() = default;
  ByteRange(ByteSource& source, uint64_t offset, uint64_t size)
      : source_(&source), offset_(offset), size_(size) {}

  [[nodiscard]] uint64_t size() const { return size_; }
  [[nodiscard]] bool empty() const { return size_ == 0; }
  [[nodiscard]] bool in_memory() const { return empty() || source_->in_memory(); }
  // The first bytes, at most `most`. Valid until the source is read again.
  [[nodiscard]] std::string_view view(uint64_t most = UINT64_MAX) const {
    return empty() ? std::string_view() : source_->read(offset_, std::min(most, size_));
  }
  // What was consumed of this range to leave `rest`.
  [[nodiscard]] ByteRange before(const ByteRange& rest) const {
    return ByteRange(*this).take(size_ - rest.size_);
  }
  // Removes and returns the first bytes, at most `most`.
  ByteRange take(uint64_t most) {
    ByteRange taken = *this;
    taken.size_ = std::min(most, size_);
    offset_ += taken.size_;
    size_ -= taken.size_;
    return taken;
  }

  // These return false, and make the source fail, if the bytes are not there.
  bool take_exactly(uint64_t size, ByteRange& taken) {
    taken = take(size);
    return taken.size_ == size || malformed();
  }
  bool take_varint(uint64_t& number) {
    const std::string_view head = view(kMaxVarintBytes);
    std::string_view rest = head;
    if (!storage::take_varint(rest, number)) return malformed();
    take(head.size() - rest.size());
    return true;
  }
  bool take_sized(ByteRange& taken) {
    uint64_t size = 0;
    return take_varint(size) && take_exactly(size, taken);
  }
  // Makes the source fail, and returns false.
  bool malformed() const;

 private:
  ByteSource* source_ = nullptr;
  uint64_t offset_ = 0;
  uint64_t size_ = 0;
};

[[nodiscard]] bool have_same_bytes(ByteRange one, ByteRange other);

}  // namespace kvorum::storage
