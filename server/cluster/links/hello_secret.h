// Checks the secret in a HELLO, before anything else of it is decoded. Pure, any thread.
#pragma once

#include <cstddef>
#include <string_view>

#include "base/secret.h"
#include "resp/parser.h"

namespace kvorum::server::peer {

// Whether it has the cluster's secret, which is found by its place alone. `hello`: REPLCONF, HELLO,
// version, cluster id, node id, instance, incarnation, boot, secret.
[[nodiscard]] inline bool shows_secret(resp::Arguments hello, std::string_view secret) {
  constexpr size_t kSecretAt = 8;
  const std::string_view shown = hello.size() > kSecretAt ? hello[kSecretAt] : std::string_view();
  return base::same_secret(shown, secret);
}

}  // namespace kvorum::server::peer
