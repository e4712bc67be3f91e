// The dialler's half of the handshake between nodes, written from docs/internals/replication.md
// alone.
#pragma once

#include <nettle/hmac.h>

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/text.h"
#include "tests/integration/client.h"

namespace kvorum::integration {

inline std::string encode(const Arguments& words) {
  std::string bytes = base::concat("*", words.size(), "\r\n");
  for (const std::string& word : words) {
    bytes += base::concat("$", word.size(), "\r\n", word, "\r\n");
  }
  return bytes;
}

// Sends `hello`, whose secret is empty, reads the challenge of node `dialled`, and returns the
// HELLO with the proof.
inline std::string answer_challenge(RawConnection& connection, Arguments hello,
                                    const std::string& secret, int dialled) {
  const std::string claims = encode(hello), node = std::to_string(dialled), nonce(32, '5');
  connection.send(claims);
  const std::string line = connection.read(std::string_view("+CHALLENGE \r\n").size() + 32);
  if (!line.starts_with("+CHALLENGE ")) return "no challenge: " + line;
  std::string text;
  for (const std::string& part :
       Arguments{"kvorum dialler", line.substr(11, 32), nonce, node, claims}) {
    text += base::concat(part.size(), ":", part);
  }
  hmac_sha256_ctx context{};
  hmac_sha256_set_key(&context, secret.size(), reinterpret_cast<const uint8_t*>(secret.data()));
  hmac_sha256_update(&context, text.size(), reinterpret_cast<const uint8_t*>(text.data()));
  std::array<uint8_t, SHA256_DIGEST_SIZE> digest{};
  hmac_sha256_digest(&context, digest.size(), digest.data());
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string& proof = hello[8] = base::concat(node, " ", nonce, " ");
  for (const uint8_t byte : digest) proof += {kDigits[byte >> 4], kDigits[byte & 15]};
  return encode(hello);
}

}  // namespace kvorum::integration
