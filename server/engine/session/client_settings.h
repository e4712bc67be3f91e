// What a client has chosen with subcommands of CLIENT. RESET brings back the defaults.
#pragma once

#include <optional>

#include "replication/membership.h"
#include "server/engine/options/consistency.h"

namespace kvorum::server {

struct ClientSettings {
  bool no_evict = false;
  bool no_touch = false;  // its reads leave the access time alone
  bool capability_redirect = false;
  bool rolls_back = false;                               // CLIENT ROLLBACK
  std::optional<replication::WriteQuorum> write_quorum;  // CLIENT QUORUM; nullopt: the cluster's
  std::optional<Consistency> consistency;  // CLIENT CONSISTENCY; nullopt: the option's
};

}  // namespace kvorum::server
