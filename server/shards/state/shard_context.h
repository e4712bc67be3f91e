// The parts of the node that shards use. Belongs to the loop.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>

#include "server/cluster/members/original_search.h"
#include "server/cluster/view/cluster_view.h"
#include "server/engine/command/command_lookup.h"
#include "server/engine/interfaces/shard_interface.h"
#include "server/engine/keys/task_context.h"
#include "server/shards/state/shard_settings.h"
#include "storage/shards/slot_set.h"

namespace kvorum::server {

class Eviction;
class Node;
class Users;

struct ShardContext {
  [[nodiscard]] uint64_t now_s() const { return static_cast<uint64_t>(task.clock.now_ms()) / 1000; }

  Node& node;  // only for running the parts of search commands
  TaskContext& task;
  const ClusterView& cluster;
  const CommandLookup& commands;
  const OptionTable& option_table;
  ShardStatus& status;
  Users& users;
  Eviction& eviction;
  std::shared_ptr<OwnSettings> settings;
  // True if the log up to there is committed, and synced by a majority. If not, asks for the syncs.
  // REQUIRES: this node leads.
  std::function<bool(storage::Lsn)> make_durable;
  std::function<OriginalSearch()> make_original_search;
  // These two end what this node's clients have open in slots that have left the shard.
  std::function<void()> on_slots_lost;
  std::function<void(const storage::SlotSet&)> end_subscriptions;
  std::function<bool()> sends_clients_away;  // see LeaderWatch::stand_in
  // See Persistence::start_backup.
  std::function<absl::Status(const std::string&, std::function<void(const absl::Status&)>)>
      start_backup;
  // Lets the commands that were held try again.
  std::function<void()> wake_commands;
  std::function<bool()> is_stopping;
  // Gives another shard's message to the subscribers at all nodes, unless they have had it. The
  // nodes have it once confirmed_messages() reaches the result. `delay_us`: as in
  // shard_link::Published.
  std::function<uint64_t(std::string_view channel, std::string_view message, const MessageId& id,
                         int64_t delay_us)>
      deliver;
  // See ClusterMessages::messages_missed. The result is like that of deliver().
  std::function<uint64_t(int64_t age_us)> announce_gap;
  std::function<uint64_t()> confirmed_messages;
};

}  // namespace kvorum::server
