#include "storage/types/stream/stream_token.h"

#include <bit>
#include <cstdint>

#include "base/long_work.h"
#include "storage/disk/byte_order.h"
#include "storage/values/digest.h"

namespace kvorum::storage {

namespace {

XXH128_hash_t hash_stream_field(std::string_view field, std::string_view value,
                                base::LongLoop& loop) {
  char length[sizeof(uint64_t)];
  store_little_endian(length, uint64_t{field.size()});
  XXH3_state_t state;
  XXH3_128bits_reset(&state);
  for (const std::string_view part : {field, std::string_view(length, sizeof(length)), value}) {
    base::in_stretches(part, [&state](std::string_view piece) {
      XXH3_128bits_update(&state, piece.data(), piece.size());
    });
    loop.step_over(part.size());
  }
  return XXH3_128bits_digest(&state);
}

}  // namespace

std::string token_of_fields(std::span<const std::string_view> words) {
  XXH128_hash_t sum{}, parity{};
  base::LongLoop loop;
  for (size_t i = 0; i + 1 < words.size(); i += 2) {
    const XXH128_hash_t hash = hash_stream_field(words[i], words[i + 1], loop);
    sum = {sum.low64 + hash.low64, sum.high64 + hash.high64};
    parity = {parity.low64 ^ hash.low64, parity.high64 ^ hash.high64};
  }
  std::string token(2 * sizeof(uint64_t), '\0');
  store_little_endian(token.data(), uint64_t{sum.low64 ^ std::rotl(parity.high64, 1)});
  store_little_endian(&token[sizeof(uint64_t)], uint64_t{sum.high64 ^ std::rotl(parity.low64, 1)});
  return token;
}

}  // namespace kvorum::storage
