#include "tools/ctl/shard_commands.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "base/text.h"
#include "tools/ctl/attempts.h"
#include "tools/ctl/cluster_commands.h"
#include "tools/ctl/node_client.h"
#include "tools/ctl/wanted_shards.h"

namespace kvorum::ctl {
namespace {

absl::Status check_joined(const WantedShards& shards) {
  for (const WantedShard& each : shards) {
    if (each.has_joined(shards.front())) continue;
    return absl::UnavailableError(base::concat(each.node.address(), " has not joined: it is ",
                                               each.is_shard() ? each.state : "not a shard"));
  }
  return absl::OkStatus();
}

// `joined` counts the shards that this run is done with. It must not add them again, because the
// `shrink` of a later upgrade may have removed them.
absl::Status make_join_steps(const Options& options, WantedShards& shards, size_t& joined) {
  const auto needs_create = [](const WantedShard& each) {
    return each.is_shard() && each.state != "serving" && each.state != "removed";
  };
  if (std::ranges::any_of(shards, needs_create)) {
    Command create = {"SHARD", "CREATE"};
    for (const WantedShard& each : shards) create.push_back(each.node.address());
    return send_and_say(shards, create);
  }
  absl::Status status;
  // The first may have keys already, so it begins with all slots.
  if (std::ranges::none_of(shards, &WantedShard::is_shard))
    status = send_and_say(shards, {"SHARD", "CREATE"});
  for (size_t i = joined; i < shards.size() && status.ok(); ++i) {
    joined = i;
    if (shards[i].has_joined(shards.front())) continue;
    // A shard that returns has missed the changes of members since its removal.
    status = make_member_steps(options.login, options.shards[i], addresses_of(options.shards[i]));
    if (status.ok()) status = send_and_say(shards, {"SHARD", "ADD", shards[i].node.address()});
  }
  return status;
}

// A shard without the sender's libraries would refuse its slots. One that returns has old ones.
absl::Status copy_functions_to_new_shards(WantedShards& shards) {
  WantedShard& first = shards.front();
  const absl::StatusOr<resp::Reply> dump = first.node.ask({"FUNCTION", "DUMP"});
  // FUNCTION may be renamed. A receiver that lacks a library then refuses the move.
  if (error_word(dump.status()) == "ERR") return absl::OkStatus();
  absl::Status status = dump.status();
  for (const ListedShard& each : first.known) {
    const auto shard = std::ranges::find(shards, each.id, &WantedShard::id);
    if (status.ok() && each.slots.empty() && each.id != first.id && shard != shards.end())
      status = shard->node.ask({"FUNCTION", "RESTORE", dump->text, "FLUSH"}).status();
  }
  return status;
}

// After a `shrink` that has failed, a listed shard may count as drained.
absl::Status end_drains(WantedShards& shards) {
  absl::Status status;
  for (size_t i = 0; i < shards.size() && shards.size() > 1 && status.ok(); ++i) {
    if (shards[i].self().drained)
      status = shards[i == 0 ? 1 : 0].node.ask({"SHARD", "ADD", shards[i].node.address()}).status();
  }
  return status;
}

// Sends `command`, which is SHARD REBALANCE or DRAIN, unless it was `sent`. OK if it has nothing
// left to do. A move that the server has given up is kAborted, as it would fail again.
absl::Status make_move_step(WantedShards& shards, Command command, bool& sent) {
  NodeClient& node = shards.front().node;
  if (!sent) {
    absl::Status status = end_drains(shards);
    if (status.ok()) status = copy_functions_to_new_shards(shards);
    if (status.ok()) status = send_and_say(shards, command);
    if (!status.ok()) return status;
    sent = true;
  }
  const absl::StatusOr<ShardList> list = node.read_shards();
  if (!list.ok()) return list.status();
  if (absl::Status status = check_moves_ended(*list); !status.ok()) return status;
  command.emplace_back("DRYRUN");
  const absl::StatusOr<resp::Reply> missing = node.ask(command);
  if (!missing.ok() || missing->elements.empty()) return missing.status();
  return absl::AbortedError(why_not_moved(*list));
}

Command command_for(const std::string& subcommand, const ShardList& named) {
  Command command = {"SHARD", subcommand};
  for (const ListedShard& each : named) command.push_back(each.id);
  return command;
}

// After an interrupted SHARD REMOVE, only some shards may still list one.
ShardList unwanted_shards(const WantedShards& shards) {
  ShardList unwanted;
  for (const WantedShard& wanted : shards) {
    for (const ListedShard& each : wanted.known) {
      if (std::ranges::count(shards, each.id, &WantedShard::id) == 0 &&
          std::ranges::count(unwanted, each.id, &ListedShard::id) == 0)
        unwanted.push_back(each);
    }
  }
  return unwanted;
}

absl::Status make_shrink_steps(WantedShards& shards, bool& drain_sent) {
  // A wiped shard has no map either, but it refuses reads.
  if (std::ranges::none_of(shards, &WantedShard::is_shard))
    return shards.front().node.ask({"DBSIZE"}).status();
  std::erase_if(shards,
                [](const WantedShard& each) { return !each.is_shard(); });  // they join later
  absl::Status status = check_joined(shards);
  if (!status.ok()) return status;
  const ShardList unwanted = unwanted_shards(shards);
  if (unwanted.empty()) return status;
  if (has_move_to(unwanted, shards.front().known)) {
    drain_sent = false;
    status = send_and_say(shards, {"SHARD", "STOP"});
  }
  // These go first, because SHARD DRAIN would wait for them.
  ShardList empty_and_down = unwanted;
  std::erase_if(empty_and_down,
                [](const ListedShard& each) { return !each.slots.empty() || each.link != "down"; });
  if (status.ok() && !empty_and_down.empty())
    status = send_and_say(shards, command_for("REMOVE", empty_and_down));
  if (status.ok()) status = make_move_step(shards, command_for("DRAIN", unwanted), drain_sent);
  return status.ok() ? send_and_say(shards, command_for("REMOVE", unwanted)) : status;
}

// A cache evicts to receive, and may then choose the keys that it has just got.
absl::Status check_no_cache_receives(const Options& options, WantedShard& leaving) {
  if (options.drops_keys || leaving.self().slots.empty()) return absl::OkStatus();
  const absl::StatusOr<resp::Reply> own = leaving.node.ask({"INFO", "memory"});
  if (!own.ok() || info_field(*own, "maxmemory_policy") != "noeviction") return own.status();
  for (const ListedShard& other : leaving.known) {
    if (other.id == leaving.id) continue;
    absl::StatusOr<NodeClient> node = NodeClient::open(options.login, other.leader);
    const auto theirs = node.ok() ? node->ask({"INFO", "memory"}) : node.status();
    if (!theirs.ok()) return theirs.status();
    const std::string policy = info_field(*theirs, "maxmemory_policy");
    if (policy == "noeviction" || info_number(*theirs, "maxmemory") == 0) continue;
    return absl::AbortedError(base::concat(
        leaving.node.address(), " has maxmemory-policy noeviction, but ", other.leader, " has ",
        policy, " and may evict the moved keys. Change that, or give --drop-keys"));
  }
  return absl::OkStatus();
}

// `shards` has only the one that leaves.
absl::Status make_remove_steps(const Options& options, WantedShards& shards, bool& drain_sent) {
  WantedShard& leaving = shards.front();
  if (leaving.state != "serving" && leaving.state != "removed")
    return absl::AbortedError(leaving.node.address() + " does not serve as a shard");
  const auto staying = std::ranges::find_if(
      leaving.known, [&](const ListedShard& each) { return each.id != leaving.id; });
  if (staying == leaving.known.end()) return absl::AbortedError("it is the only shard");
  absl::Status status = drain_sent ? absl::OkStatus() : check_no_cache_receives(options, leaving);
  if (status.ok() && leaving.state == "serving")
    status = make_move_step(shards, {"SHARD", "DRAIN", leaving.id}, drain_sent);
  if (!status.ok()) return status;
  absl::StatusOr<NodeClient> other = NodeClient::open(options.login, staying->leader);
  return other.ok() ? other->ask({"SHARD", "REMOVE", leaving.id}).status() : other.status();
}

// For a cluster that cannot answer as a whole. A node that is down may never have started.
absl::Status check_no_node_has_keys(const Options& options, const PeerList& nodes) {
  for (const std::string& address : addresses_of(nodes)) {
    absl::StatusOr<NodeClient> node = NodeClient::open(options.login, address);
    const absl::StatusOr<resp::Reply> info =
        node.ok() ? node->ask({"INFO", "keyspace"}) : node.status();
    if (counts_as_stopped(options, info.status())) continue;
    if (!info.ok()) return info.status();
    if (absl::StrContains(info->text, "keys="))
      return absl::UnavailableError(address + " still has keys");
  }
  return absl::OkStatus();
}

// The shards that stay may not know of it, for example after the loss of their volumes.
absl::Status check_serves_no_keys(const Options& options, const PeerList& nodes) {
  absl::StatusOr<ReachedCluster> cluster = reach_cluster(options.login, addresses_of(nodes));
  if (absl::IsUnavailable(cluster.status())) return check_no_node_has_keys(options, nodes);
  if (!cluster.ok()) return cluster.status();
  const absl::StatusOr<std::string> state = cluster->node.read_shard_state();
  if (!state.ok()) return state.status();
  const bool stopped = *state == "restored" || *state == "superseded" || *state == "lost";
  if (stopped) return absl::OkStatus();  // no client can reach its keys
  const absl::StatusOr<resp::Reply> keys = cluster->node.ask({"DBSIZE"});
  // It may wait to join, or have lost its leader just now.
  if (absl::IsUnavailable(keys.status())) return check_no_node_has_keys(options, nodes);
  if (!keys.ok() || keys->integer == 0) return keys.status();
  return absl::UnavailableError(cluster->node.address() + " still serves keys");
}

}  // namespace

absl::Status join_shards(const Options& options) {
  size_t joined = 1;
  absl::Status status = keep_trying_shards(
      options, [&](WantedShards& shards) { return make_join_steps(options, shards, joined); });
  if (status.ok()) say("all listed clusters are shards");
  return status;
}

absl::Status rebalance_shards(const Options& options) {
  bool sent = false;
  absl::Status status = keep_trying_shards(options, [&](WantedShards& shards) {
    const absl::Status joined = check_joined(shards);
    return joined.ok() ? make_move_step(shards, {"SHARD", "REBALANCE"}, sent) : joined;
  });
  if (status.ok()) say("the slots are divided evenly");
  return status;
}

absl::Status remove_shard(const Options& options) {
  bool drain_sent = false;
  absl::Status status = keep_trying_shards(options, [&](WantedShards& shards) {
    return make_remove_steps(options, shards, drain_sent);
  });
  if (!status.ok())
    return {status.code(), base::concat("do not stop the shard yet: ", status.message())};
  say("the shard is removed: its nodes can be stopped");
  return status;
}

absl::Status shrink_shards(const Options& options) {
  const absl::StatusOr<PeerList> leaving = read_peer_file(options.leaving_file);
  if (!leaving.ok()) return leaving.status();
  if (!options.leaving_file.empty() && leaving->empty()) {
    say("no shard leaves");
    return absl::OkStatus();
  }
  bool drain_sent = false;
  absl::Status status = keep_trying_shards(options, [&](WantedShards& shards) {
    const absl::Status shrunk = make_shrink_steps(shards, drain_sent);
    return shrunk.ok() && !leaving->empty() ? check_serves_no_keys(options, *leaving) : shrunk;
  });
  if (!status.ok())
    return {status.code(), base::concat("do not stop any shard yet: ", status.message())};
  say("only the listed shards are left");
  return status;
}

}  // namespace kvorum::ctl
