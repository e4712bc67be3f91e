#include "storage/disk/posix_direct_writes.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <bit>
#include <cerrno>
#include <cstring>
#include <utility>

namespace kvorum::storage {

bool DirectWrites::possible([[maybe_unused]] int descriptor) {
#ifdef STATX_DIOALIGN
  struct statx status {};
  return ::statx(descriptor, "", AT_EMPTY_PATH, STATX_DIOALIGN, &status) == 0 &&
         (status.stx_mask & STATX_DIOALIGN) != 0 && status.stx_dio_offset_align != 0 &&
         status.stx_dio_offset_align <= kPageBytes && status.stx_dio_mem_align <= kPageBytes;
#else
  return false;
#endif
}

void DirectWrites::use_cache() {
  known_end_.reset();
  set_direct(false);
}

bool DirectWrites::set_direct(bool direct) {
  if (direct != direct_ && ::fcntl(descriptor_, F_SETFL, direct ? O_DIRECT : 0) == 0) {
    direct_ = direct;
  }
  return direct == direct_;
}

// The first page of the buffer stays: the next write may begin with it.
void DirectWrites::reserve(size_t bytes) {
  if (bytes <= buffer_bytes_) return;
  buffer_bytes_ = std::bit_ceil(std::max(bytes, kPageBytes));
  std::unique_ptr<char, Free> larger(static_cast<char*>(::operator new(buffer_bytes_, kAlignment)));
  if (buffer_ != nullptr) std::memcpy(larger.get(), buffer_.get(), kPageBytes);
  buffer_ = std::move(larger);
}

bool DirectWrites::read_head(uint64_t page, size_t bytes) {
  return bytes == 0 || ::pread(descriptor_, buffer_.get(), kPageBytes, static_cast<off_t>(page)) >=
                           static_cast<ssize_t>(bytes);
}

DirectWrites::Result DirectWrites::write_at(uint64_t offset,
                                            std::span<const std::string_view> pieces) {
  const bool knows_head = std::exchange(known_end_, std::nullopt) == offset;
  uint64_t end = offset;
  for (const std::string_view piece : pieces) end += piece.size();
  const off_t file_bytes = ::lseek(descriptor_, 0, SEEK_END);
  if (end == offset || end - offset > kMaxBytes || file_bytes < 0 || !set_direct(true)) return {};

  const uint64_t begin = offset - offset % kPageBytes;
  const uint64_t end_of_page = (end + kPageBytes - 1) / kPageBytes * kPageBytes;
  const size_t bytes = std::clamp(static_cast<uint64_t>(file_bytes), end, end_of_page) - begin;
  reserve(bytes);
  if (!knows_head && !read_head(begin, offset - begin)) return {};
  char* const buffer = buffer_.get();
  char* next = buffer + (offset - begin);
  for (const std::string_view piece : pieces) next = std::ranges::copy(piece, next).out;
  std::fill(next, buffer + bytes, '\0');

  const ssize_t written = ::pwrite(descriptor_, buffer, bytes, static_cast<off_t>(begin));
  // EINVAL: the file's end, or the limit of its size, is inside a sector of the disk. After that,
  // and after a short write, the cache succeeds or finds the reason.
  if (written < 0 && errno != EINVAL && errno != EINTR) return {.error = errno};
  if (written != static_cast<ssize_t>(bytes)) return {};
  std::memmove(buffer, next - end % kPageBytes, end % kPageBytes);
  known_end_ = end;
  return {.written = true};
}

}  // namespace kvorum::storage
