#include "server/commands/scripting/sha1.h"

#include <nettle/base16.h>
#include <nettle/sha1.h>

#include <cstdint>

#include "base/long_work.h"

namespace kvorum::server {

std::string sha1_hex(std::string_view bytes) {
  sha1_ctx state;
  sha1_init(&state);
  base::in_stretches(bytes, [&state](std::string_view piece) {
    sha1_update(&state, piece.size(), reinterpret_cast<const uint8_t*>(piece.data()));
  });
  uint8_t digest[SHA1_DIGEST_SIZE];
  sha1_digest(&state, sizeof(digest), digest);
  std::string hex(2 * sizeof(digest), '\0');
  base16_encode_update(hex.data(), sizeof(digest), digest);
  return hex;
}

}  // namespace kvorum::server
