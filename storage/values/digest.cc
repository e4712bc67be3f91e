#include "storage/values/digest.h"

// The inlined XXH3 uses only SSE2. The library gives the same hashes with the widest vectors that
// the processor has. Its header cannot be included beside XXH_INLINE_ALL.
#if defined(__x86_64__) && __has_include(<xxh_x86dispatch.h>)
// NOLINTNEXTLINE(readability-identifier-naming): the library's name
extern "C" uint64_t XXH3_64bits_withSeed_dispatch(const void* input, size_t size, uint64_t seed);
constexpr auto kHashLong = XXH3_64bits_withSeed_dispatch;
#else
constexpr auto kHashLong = XXH3_64bits_withSeed;
#endif

namespace kvorum::storage {

uint64_t hash_long(std::string_view bytes, uint64_t seed) {
  return kHashLong(bytes.data(), bytes.size(), seed);
}

uint64_t hash_chunks(std::string_view value, size_t begin, size_t end) {
  uint64_t sum = 0;
  for (size_t at = begin; at < std::min(end, value.size()); at += kValueChunkBytes) {
    sum += hash_long(value.substr(at, kValueChunkBytes), at / kValueChunkBytes + 1);
  }
  return sum;
}

}  // namespace kvorum::storage
