// Writes to one file, bypassing the page cache (O_DIRECT). For data that is synced at once, that
// saves a third to a half of the CPU time. The sync is still needed: the disk has a cache too.
//
// Writes whole pages, as most disks would need a read-modify-write for less. The start of the first
// page is rewritten unchanged. The rest of the last page is zeroed, up to the end of the file. One
// thread at a time.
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

  // True if the file system reports support for page-aligned direct I/O (Linux 6.1 and later).
  static bool possible(int descriptor);

  // The descriptor must stay open as long as this object lives.
  explicit DirectWrites(int descriptor) : descriptor_(descriptor) {}

  struct Result {
    bool written = false;
    int error = 0;  // errno. If 0 and not `written`, the caller must redo the write, buffered.
  };
  // Writes nothing if the pieces exceed kMaxBytes in total.
  Result write_at(uint64_t offset, std::span<const std::string_view> pieces);
  // Turns O_DIRECT off. Call before any other I/O on this descriptor, except a sync.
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
