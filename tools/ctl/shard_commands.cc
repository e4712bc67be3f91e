#include "tools/ctl/shard_commands.h"

#include <algorithm>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "base/text.h"
#include "tools/ctl/attempts.h"
#include "tools/ctl/cache_receivers.h"
#include "tools/ctl/cluster_commands.h"
#include "tools/ctl/node_client.h"
#include "tools/ctl/slot_moves.h"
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

// Adds the steps by which `shard` gets the members `wanted`, and joins `first`.
absl::Status plan_addition(WantedShard& first, WantedShard& shard, const PeerList& wanted,
                           Plan& plan) {
  const absl::StatusOr<ClusterState> cluster = shard.node.read_cluster();
  const auto commands = cluster.ok() ? plan_member_commands(*cluster, wanted) : cluster.status();
  if (!commands.ok()) return commands.status();
  for (const Command& command : *commands) plan.push_back(step_text(command, shard.node.address()));
  plan.push_back(step_text({"SHARD", "ADD", shard.node.address()}, first.node.address()));
  // A standalone node may get its own address only with those members.
  if (!commands->empty()) return absl::OkStatus();
  const absl::Status status = check_can_link(first, shard);
  return status.ok() ? check_can_link(shard, first) : status;
}

// `joined` counts the shards that this run is done with. It must not add them again, because the
// `shrink` of a later upgrade may have removed them.
absl::Status make_join_steps(Procedure& run, WantedShards& shards, size_t& joined) {
  const std::vector<PeerList>& lists = run.options().shards;
  WantedShard& first = shards.front();
  Command create = {"SHARD", "CREATE"};
  const auto needs_create = [](const WantedShard& each) {
    return each.is_shard() && each.state != "serving" && each.state != "removed";
  };
  if (std::ranges::any_of(shards, needs_create)) {
    for (const WantedShard& each : shards) create.push_back(each.node.address());
    if (!run.begin({step_text(create, first.node.address())})) return absl::OkStatus();
    return run.send_and_say(first.node, create);
  }
  // The first may have keys already, so it begins with all slots.
  const bool creates = std::ranges::none_of(shards, &WantedShard::is_shard);
  Plan plan;
  if (creates) plan.push_back(step_text(create, first.node.address()));
  absl::Status status;
  for (size_t i = joined; i < shards.size() && status.ok(); ++i) {
    if (!shards[i].has_joined(first)) status = plan_addition(first, shards[i], lists[i], plan);
  }
  if (!status.ok() || !run.begin(plan)) return status;

  if (creates) status = run.send_and_say(first.node, create);
  for (size_t i = joined; i < shards.size() && status.ok(); ++i) {
    joined = i;
    if (shards[i].has_joined(first)) continue;
    // A shard that returns has missed the changes of members since its removal.
    status = make_member_steps(run, lists[i], addresses_of(lists[i]));
    if (status.ok())
      status = run.send_and_say(first.node, {"SHARD", "ADD", shards[i].node.address()});
  }
  return status;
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

ShardList without(ShardList shards, const ShardList& leaving) {
  std::erase_if(shards, [&](const ListedShard& each) {
    return std::ranges::count(leaving, each.id, &ListedShard::id) > 0;
  });
  return shards;
}

// `shards` has only the one that leaves.
absl::Status make_remove_steps(Procedure& run, WantedShards& shards, SlotMoves& moves) {
  WantedShard& leaving = shards.front();
  if (leaving.state != "serving" && leaving.state != "removed")
    return absl::AbortedError(leaving.node.address() + " does not serve as a shard");
  const auto staying = std::ranges::find_if(
      leaving.known, [&](const ListedShard& each) { return each.id != leaving.id; });
  if (staying == leaving.known.end()) return absl::AbortedError("it is the only shard");
  absl::StatusOr<NodeClient> other = NodeClient::open(run.options().login, staying->leader);
  if (!other.ok()) return other.status();
  const Options& options = run.options();
  const auto cache = moves.sent() ? std::optional<CacheReceiver>()
                                  : find_cache_receiver(options, leaving.self(),
                                                        without(leaving.known, {leaving.self()}));
  if (!cache.ok()) return cache.status();
  const std::optional<CacheReceiver>& receiver = *cache;
  if (receiver.has_value() && !options.drops_keys)
    return refuse_cache(leaving.self(), *receiver, ", or give --drop-keys");
  const Command drain = {"SHARD", "DRAIN", leaving.id}, remove = {"SHARD", "REMOVE", leaving.id};
  const bool drains = leaving.state == "serving";
  Plan plan;
  // A shard gives keys to a cache only if its own policy allows their eviction.
  if (receiver.has_value())
    plan.push_back(step_text(set_policy(receiver->policy), leaving.node.address()));
  absl::Status status =
      drains ? moves.plan(shards, drain, /*is_next=*/true, plan) : absl::OkStatus();
  plan.push_back(step_text(remove, staying->leader));
  if (!status.ok() || !run.begin(plan)) return status;

  if (receiver.has_value()) {
    run.on_failure("policy", std::bind_front(restore_policy, options, leaving.node.address(),
                                             receiver->sender_policy));
    status = run.send(leaving.node, set_policy(receiver->policy));
  }
  if (status.ok() && drains) status = moves.act(shards, drain);
  return status.ok() ? run.send(*other, remove) : status;
}

// For a cluster that cannot answer as a whole. A node that is down may never have started.
absl::Status check_no_node_has_keys(const Options& options, const PeerList& nodes) {
  std::string witness_with_log;
  bool data_node_has_log = false;
  for (const std::string& address : addresses_of(nodes)) {
    absl::StatusOr<NodeClient> node = NodeClient::open(options.login, address);
    const absl::StatusOr<resp::Reply> info =
        node.ok() ? node->ask({"INFO", "keyspace", "replication", "quorum"}) : node.status();
    if (counts_as_stopped(options, info.status())) continue;
    if (!info.ok()) return info.status();
    if (absl::StrContains(info->text, "keys="))
      return absl::UnavailableError(address + " still has keys");
    if (info_number(*info, "last_lsn") == 0) continue;
    if (info_field(*info, "role") == "witness") {
      witness_with_log = address;
    } else {
      data_node_has_log = true;
    }
  }
  if (data_node_has_log || witness_with_log.empty()) return absl::OkStatus();
  return absl::UnavailableError(witness_with_log +
                                " is a witness, and may have keys on its disk: start a data node");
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

// A cluster that this run will empty only has to let the tool in.
absl::Status check_may_leave(const Options& options, const PeerList& nodes,
                             const ShardList& unwanted) {
  if (nodes.empty()) return absl::OkStatus();
  if (!unwanted.empty()) {
    const absl::StatusOr<WantedShard> shard = reach_shard(options, nodes);
    if (shard.ok() && std::ranges::count(unwanted, shard->id, &ListedShard::id) > 0)
      return absl::OkStatus();
  }
  return check_serves_no_keys(options, nodes);
}

absl::Status check_no_cache_receives(const Options& options, const ShardList& leaving,
                                     const ShardList& all) {
  for (const ListedShard& sender : leaving) {
    const auto cache = find_cache_receiver(options, sender, without(all, leaving));
    if (!cache.ok()) return cache.status();
    if (const std::optional<CacheReceiver>& receiver = *cache)
      return refuse_cache(sender, *receiver);
  }
  return absl::OkStatus();
}

// The shards of a failed `helm upgrade` stay, so they must not go on losing their slots.
std::string cancel_drain(const Options& options, const ShardList& drained) {
  const absl::Status status = keep_trying(kShortTimeout, [&] {
    absl::StatusOr<WantedShard> first = reach_shard(options, options.shards.front());
    if (!first.ok()) return first.status();
    absl::Status result = first->node.ask({"SHARD", "STOP"}).status();
    for (const ListedShard& each : first->known) {
      if (result.ok() && std::ranges::count(drained, each.id, &ListedShard::id) > 0)
        result = first->node.ask({"SHARD", "ADD", each.leader}).status();
    }
    return result;
  });
  if (status.ok())
    return "The drain is cancelled. Slots that have moved stay with their new shards";
  return base::concat("The drain may go on (", status.message(), "): SHARD STOP cancels it");
}

absl::Status make_shrink_steps(Procedure& run, WantedShards& shards, const PeerList& leaving,
                               SlotMoves& moves) {
  const Options& options = run.options();
  if (std::ranges::none_of(shards, &WantedShard::is_shard)) {
    // A wiped shard has no map either, but it refuses reads.
    const absl::Status status = shards.front().node.ask({"DBSIZE"}).status();
    return status.ok() ? check_may_leave(options, leaving, {}) : status;
  }
  std::erase_if(shards,
                [](const WantedShard& each) { return !each.is_shard(); });  // they join later
  const ShardList unwanted = unwanted_shards(shards);
  absl::Status status = check_joined(shards);
  if (status.ok()) status = check_may_leave(options, leaving, unwanted);
  if (status.ok() && !moves.sent())
    status = check_no_cache_receives(options, unwanted, shards.front().known);
  if (!status.ok() || unwanted.empty()) return status;
  NodeClient& node = shards.front().node;
  std::vector<Command> first_steps;
  if (has_move_to(unwanted, shards.front().known)) {
    moves.send_again();
    first_steps.push_back({"SHARD", "STOP"});
  }
  // These go first, because SHARD DRAIN would wait for them.
  ShardList empty_and_down = unwanted;
  std::erase_if(empty_and_down,
                [](const ListedShard& each) { return !each.slots.empty() || each.link != "down"; });
  if (!empty_and_down.empty()) first_steps.push_back(command_for("REMOVE", empty_and_down));
  const Command drain = command_for("DRAIN", unwanted), remove = command_for("REMOVE", unwanted);
  Plan plan;
  for (const Command& step : first_steps) plan.push_back(step_text(step, node.address()));
  status = moves.plan(shards, drain, first_steps.empty(), plan);
  plan.push_back(step_text(remove, node.address()));
  if (!status.ok() || !run.begin(plan)) return status;

  for (const Command& step : first_steps) {
    if (status.ok()) status = run.send_and_say(node, step);
  }
  if (status.ok() && !leaving.empty())
    run.on_failure("moves", std::bind_front(cancel_drain, options, unwanted));
  if (status.ok()) status = moves.act(shards, drain);
  if (status.ok()) status = run.send_and_say(node, remove);
  return status.ok() ? check_may_leave(options, leaving, {}) : status;
}

}  // namespace

absl::Status join_shards(const Options& options) {
  Procedure run(options);
  size_t joined = 1;
  const absl::Status status = keep_trying_shards(
      run, [&](WantedShards& shards) { return make_join_steps(run, shards, joined); });
  return run.finish(status, "all listed clusters are shards");
}

absl::Status rebalance_shards(const Options& options) {
  Procedure run(options);
  SlotMoves moves(run);
  const Command rebalance = {"SHARD", "REBALANCE"};
  const absl::Status status = keep_trying_shards(run, [&](WantedShards& shards) {
    Plan plan;
    absl::Status asked = check_joined(shards);
    if (asked.ok()) asked = moves.plan(shards, rebalance, /*is_next=*/true, plan);
    return asked.ok() && run.begin(plan) ? moves.act(shards, rebalance) : asked;
  });
  return run.finish(status, "the slots are divided evenly");
}

absl::Status remove_shard(const Options& options) {
  Procedure run(options);
  SlotMoves moves(run);
  const absl::Status status = keep_trying_shards(
      run, [&](WantedShards& shards) { return make_remove_steps(run, shards, moves); });
  return run.finish(client::prefixed("do not stop the shard yet: ", status),
                    "the shard is removed: its nodes can be stopped");
}

absl::Status shrink_shards(const Options& options) {
  const absl::StatusOr<PeerList> leaving = read_peer_file(options.leaving_file);
  if (!leaving.ok()) return leaving.status();
  if (!options.leaving_file.empty() && leaving->empty()) {
    say("no shard leaves");
    return absl::OkStatus();
  }
  Procedure run(options);
  SlotMoves moves(run);
  const absl::Status status = keep_trying_shards(
      run, [&](WantedShards& shards) { return make_shrink_steps(run, shards, *leaving, moves); });
  return run.finish(client::prefixed("do not stop any shard yet: ", status),
                    "only the listed shards are left");
}

}  // namespace kvorum::ctl
