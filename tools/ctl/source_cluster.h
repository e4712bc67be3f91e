// The Redis Cluster that `move-in` copies. Every call blocks.
#pragma once

#include <string>
#include <vector>

#include "storage/shards/slot_set.h"
#include "tools/ctl/procedure.h"

namespace kvorum::ctl {

struct Master {
  client::ServerOptions server;
  storage::SlotSet slots;
  std::vector<std::string> replicas = {};  // their addresses

  [[nodiscard]] absl::StatusOr<resp::Reply> ask(const Command& command) const {
    return ask_once(server, server.address, command);
  }
};
using Masters = std::vector<Master>;  // by their first slots

// An error unless each slot has a master, no slot moves, and there is one LIST for each master.
[[nodiscard]] absl::StatusOr<Masters> read_masters(const Options& options);
// An error if a copy of `master` would have keys that a shard with its slots cannot keep.
[[nodiscard]] absl::Status check_keys_fit_a_shard(const Master& master);
// Whether the master's stream has only PINGs after `offset`. A paused master goes on sending them
// to its replicas. `info` is its INFO replication.
[[nodiscard]] absl::StatusOr<bool> has_only_pinged(const Master& master, const resp::Reply& info,
                                                   int64_t offset);

// The masters, and then their running replicas, which would take writes after a failover. An error
// unless each lets the tool pause it.
[[nodiscard]] absl::StatusOr<std::vector<std::string>> find_nodes_to_pause(const Options& options,
                                                                           const Masters& masters);
// Also an error if a replica has become a master since `masters` was read.
[[nodiscard]] absl::Status pause_writers(Procedure& run, const Masters& masters,
                                         const std::vector<std::string>& nodes,
                                         std::chrono::milliseconds time);
// Returns a sentence about the result.
[[nodiscard]] std::string unpause_writers(const Options& options,
                                          const std::vector<std::string>& nodes);

}  // namespace kvorum::ctl
