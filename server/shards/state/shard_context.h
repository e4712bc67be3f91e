// The parts of the node that shards use. Belongs to the loop.
#pragma once

#include <functional>
#include <string_view>

#include "server/cluster/view/cluster_view.h"
#include "server/engine/keys/task_context.h"
#include "server/engine/session/command_lookup.h"
#include "server/engine/session/shard_interface.h"

namespace kvorum::server {

struct ShardContext {
  TaskContext& task;
  const ClusterView& cluster;
  const CommandLookup& commands;
  ShardStatus& status;
  // True if the log up to there is committed, and synced by a majority. If not, asks for the syncs.
  // REQUIRES: this node leads.
  std::function<bool(storage::Lsn)> make_durable;
  // Answers the blocked commands whose keys now belong to another shard.
  std::function<void()> redirect_blocked;
  // Gives another shard's message to the subscribers at all nodes, unless they have had it.
  std::function<void(std::string_view channel, std::string_view message, const MessageId& id)>
      deliver;
};

}  // namespace kvorum::server
