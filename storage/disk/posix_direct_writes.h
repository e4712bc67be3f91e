// Writes to one file past the page cache (O_DIRECT). For bytes that are synced at once, that saves
// a third to a half of the processor's time. They still need the sync: the disk has a cache too.
//
// Like the page cache it writes whole pages, as most disks would have to read a page to change a
// part of it. What is before the new bytes in their first page is written again unchanged. What is
// behind them in their last page becomes zeros, as far as the file reaches. One thread at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <new>
#include <optional>
#include <span>
#include <string_view>

namespace kvorum::storage {

class DirectWrites {
 public:
  static constexpr size_t kPageBytes = 4096;
  static constexpr size_t kMaxBytes = size_t{2} << 20;

  // True if the file's system can do it. Linux tells that since 6.1.
  static bool possible(int descriptor);

  // The descriptor stays open as long as this lives.
  explicit DirectWrites(int descriptor) : descriptor_(descriptor) {}

  struct Result {
    bool written = false;
    int error = 0;  // errno. Without either, the caller has to write all of it through the cache.
  };
  // It leaves more than kMaxBytes to the cache.
  Result write_at(uint64_t offset, std::span<const std::string_view> pieces);
  // Call it before anything else reads or changes the file by this descriptor. A sync needs none.
  void use_cache();

 private:
  static constexpr std::align_val_t kAlignment{kPageBytes};
  struct Free {
    void operator()(char* buffer) const { ::operator delete(buffer, kAlignment); }
  };

  bool set_direct(bool direct);
  void reserve(size_t bytes);
  bool read_head(uint64_t page, size_t bytes);

  const int descriptor_;
  bool direct_ = false;
  std::unique_ptr<char, Free> buffer_;
  size_t buffer_bytes_ = 0;
  // Where the last write has ended. The buffer begins with the file's bytes from the last page
  // boundary up to there.
  std::optional<uint64_t> known_end_;
};

}  // namespace kvorum::storage
