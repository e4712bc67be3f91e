// What a CONFIG SET says of requirepass, and the form in which it travels to the leader. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "resp/parser.h"
#include "server/engine/access/password.h"

namespace kvorum::server {

struct LoginChange {
  bool sets_password = false;
  // The client's node has sent a hash, so it knows that the cluster shares its password. A new
  // leader may not know that yet.
  bool by_hash = false;
  Requirepass password;
  std::optional<int64_t> overlap_s;
};

[[nodiscard]] LoginChange read_login_change(resp::Arguments arguments);

// Leaves out the secrets, which only the client's node takes. With `hashes_password`, requirepass
// becomes its hash; without, it stays.
void remove_secrets(std::vector<std::string>& config_set, bool hashes_password);

}  // namespace kvorum::server
