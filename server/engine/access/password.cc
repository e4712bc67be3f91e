#include "server/engine/access/password.h"

#include <nettle/sha2.h>

#include <cstdint>

#include "absl/strings/escaping.h"
#include "base/long_work.h"
#include "base/secret.h"
#include "base/text.h"

namespace kvorum::server {

PasswordHash hash_password(std::string_view password) {
  constexpr size_t kPieceBytes = 1 << 20;
  sha256_ctx context{};
  sha256_init(&context);
  while (!password.empty()) {
    const std::string_view piece = password.substr(0, kPieceBytes);
    sha256_update(&context, piece.size(), reinterpret_cast<const uint8_t*>(piece.data()));
    password.remove_prefix(piece.size());
    if (!password.empty()) base::keep_alive();
  }
  PasswordHash hash{};
  sha256_digest(&context, hash.size(), reinterpret_cast<uint8_t*>(hash.data()));
  return hash;
}

std::string hex_of_password(const PasswordHash& hash) {
  return absl::BytesToHexString({hash.data(), hash.size()});
}

std::optional<PasswordHash> password_of_hex(std::string_view hex) {
  return base::parse_hex<PasswordHash>(hex);
}

bool same_password(const PasswordHash& one, const PasswordHash& other) {
  return base::same_secret(base::view(one), base::view(other));
}

Requirepass requirepass_of(std::string_view option) {
  return option.empty() ? Requirepass() : hash_password(option);
}

std::string word_of_requirepass(const Requirepass& password) {
  return password.has_value() ? hex_of_password(*password) : "none";
}

}  // namespace kvorum::server
