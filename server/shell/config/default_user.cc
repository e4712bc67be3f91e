#include "server/shell/config/default_user.h"

#include <nettle/sha2.h>

#include <array>
#include <cstdint>
#include <set>

#include "absl/strings/escaping.h"
#include "base/text.h"

namespace kvorum::server {

namespace {

// How an ACL rule gives a password by its SHA-256.
std::string hashed_password_rule(std::string_view password) {
  sha256_ctx context{};
  sha256_init(&context);
  sha256_update(&context, password.size(), reinterpret_cast<const uint8_t*>(password.data()));
  std::array<uint8_t, SHA256_DIGEST_SIZE> digest{};
  sha256_digest(&context, digest.size(), digest.data());
  return "#" +
         absl::BytesToHexString({reinterpret_cast<const char*>(digest.data()), digest.size()});
}

}  // namespace

bool describes_default_user(std::span<const std::string> values, std::string_view password) {
  if (values.empty() || values[0] != "default") return false;
  const std::string password_rule = password.empty() ? "nopass" : hashed_password_rule(password);
  std::set<std::string> rules;
  for (const std::string& value : values.subspan(1)) {
    std::string rule = base::lower(value);
    if (value.starts_with('>')) rule = hashed_password_rule(std::string_view(value).substr(1));
    if (rule == "allkeys") rule = "~*";
    if (rule == "allchannels") rule = "&*";
    if (rule == "allcommands") rule = "+@all";
    // RESTORE checks every payload, and the user may select every database.
    if (rule == "sanitize-payload" || rule == "skip-sanitize-payload" || rule == "alldbs") continue;
    rules.insert(rule);
  }
  return rules == std::set<std::string>{"on", password_rule, "~*", "&*", "+@all"};
}

}  // namespace kvorum::server
