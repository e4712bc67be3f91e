#include "storage/rdb/crc64.h"

#include <isa-l/crc64.h>

#include "base/long_work.h"
#include "base/wide_vectors.h"

namespace kvorum::storage {

uint64_t crc64(std::string_view bytes, uint64_t before) {
  // ISA-L inverts the bits before and after, Redis does not.
  uint64_t crc = ~before;
  base::in_stretches(bytes, [&crc](std::string_view piece) {
    crc = crc64_jones_refl(crc, reinterpret_cast<const unsigned char*>(piece.data()), piece.size());
  });
  base::end_wide_vectors();
  return ~crc;
}

}  // namespace kvorum::storage
