// The option replicaof, which counts until the log says anything of a source. Belongs to the loop.
#pragma once

#include <optional>
#include <string>

#include "server/engine/options/cluster_options.h"
#include "storage/keyspace/source_key.h"

namespace kvorum::server {

// The address in the option, while it counts.
[[nodiscard]] inline std::optional<std::string> pending_source(const Options& options,
                                                               const storage::Keyspace& keyspace) {
  if (options.replicaof.empty() || !system_string(keyspace, storage::kSourceKey).empty())
    return std::nullopt;
  return join_address(options.replicaof[0], options.replicaof[1]);
}

}  // namespace kvorum::server
