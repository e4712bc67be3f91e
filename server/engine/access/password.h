// Password hashing: SHA-256, as in Redis's ACL rules and files. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "server/engine/session/login.h"

namespace kvorum::server {

[[nodiscard]] PasswordHash hash_password(std::string_view password);
// 64 lower-case hex digits.
[[nodiscard]] std::string hex_of_password(const PasswordHash& hash);
[[nodiscard]] std::optional<PasswordHash> password_of_hex(std::string_view hex);
// Compares in constant time.
[[nodiscard]] bool same_password(const PasswordHash& one, const PasswordHash& other);

// A value of the option requirepass, by its hash. nullopt: no password.
using Requirepass = std::optional<PasswordHash>;
[[nodiscard]] Requirepass requirepass_of(std::string_view option);
// The hash in hex, or "none". password_of_hex() reads it back.
[[nodiscard]] std::string word_of_requirepass(const Requirepass& password);

}  // namespace kvorum::server
