// The rows of [shard]. In a TOML file they lose the "shard-".
#include <cstdint>
#include <vector>

#include "server/engine/options/option_row.h"

namespace kvorum::server {

std::vector<OptionRow> shard_rows() {
  using enum OptionType;
  return {
      {link_option("shard-secret", kString,
                   "Shared secret with which shards authenticate each other."),
       &Options::shard_secret},
      {link_option("shard-previous-secret", kString,
                   "Old shard-secret, still accepted while you change it; empty: none."),
       &Options::shard_previous_secret},
      {link_option("shard-tls", kBoolean, "Use and require TLS between shards."),
       &Options::shard_tls},
      {link_option(
           "shard-timeout-ms", kInteger,
           "Silence after which a link is closed, and a SHARD command or a search gives up.", 100,
           INT32_MAX),
       &Options::shard_timeout_ms},
      {link_option("shard-pause-ms", kInteger,
                   "Longest time for which a shard holds commands to hand slots over.", 10, 60'000),
       &Options::shard_pause_ms},
      {link_option(
           "shard-allow-differences", kBoolean,
           "Keep own users, and move slots even to a shard with weaker users or other functions."),
       &Options::shard_allow_differences},
  };
}

}  // namespace kvorum::server
