#include "base/erasing_copy.h"

#include <sys/mman.h>
#include <unistd.h>

#include <cstdint>

#include "base/freed_pages.h"
#include "base/long_work.h"

namespace kvorum::base {

void append_and_erase(std::string& out, std::string_view bytes) {
  if (bytes.size() < kLeastErasedBytes) return append_long(out, bytes);
  release_freed_pages();
  reserve_long(out, bytes.size());
  // Only whole pages are erased: those at the two ends also hold other bytes.
  const auto page = static_cast<uintptr_t>(sysconf(_SC_PAGESIZE));
  uintptr_t begin = (reinterpret_cast<uintptr_t>(bytes.data()) + page - 1) / page * page;
  in_stretches(bytes, [&](std::string_view piece) {
    out.append(piece);
    const uintptr_t end = (reinterpret_cast<uintptr_t>(piece.data()) + piece.size()) / page * page;
    if (end <= begin) return;
    // If this fails, as for locked memory, the pages only stay resident.
    madvise(reinterpret_cast<void*>(begin), end - begin, MADV_DONTNEED);
    begin = end;
  });
}

std::string copy_and_erase(std::string_view bytes) {
  if (bytes.size() < kLeastErasedBytes) return copy_of_long(bytes);
  std::string copy;
  append_and_erase(copy, bytes);
  return copy;
}

}  // namespace kvorum::base
