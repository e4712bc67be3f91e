#include "tools/ctl/shard_commands.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "base/text.h"
#include "tools/ctl/attempts.h"
#include "tools/ctl/cluster_commands.h"
#include "tools/ctl/node_client.h"

namespace kvorum::ctl {
namespace {

// The cluster of one LIST.
struct WantedShard {
  NodeClient node;
  std::string state = {}, id = {};  // empty: it is not a shard
  ShardList known = {};             // its SHARD LIST

  [[nodiscard]] bool is_shard() const { return !state.empty(); }
  [[nodiscard]] bool has_joined(const WantedShard& first) const {
    return state == "serving" && std::ranges::count(first.known, id, &ListedShard::id) > 0;
  }
};
using WantedShards = std::vector<WantedShard>;  // the first takes the commands for all

absl::StatusOr<WantedShard> reach_shard(const Options& options, const PeerList& nodes) {
  absl::StatusOr<ReachedCluster> cluster = reach_cluster(options.login, addresses_of(nodes));
  if (!cluster.ok()) return cluster.status();
  WantedShard shard{std::move(cluster->node)};
  // The leader answers this, whereas a follower's INFO may lag.
  absl::StatusOr<ShardList> known = shard.node.read_shards();
  if (base::view(known.status().message()).ends_with("is not a shard")) return shard;
  const absl::StatusOr<std::string> state =
      known.ok() ? shard.node.read_shard_state() : known.status();
  if (!state.ok()) return state.status();
  const auto self = std::ranges::find(*known, "self", &ListedShard::link);
  if (state->empty() || self == known->end())
    return absl::UnavailableError(shard.node.address() + ": it is catching up");
  shard.state = *state;
  shard.id = self->id;
  shard.known = *std::move(known);
  return shard;
}

// Refusals are tried again too: SHARD also answers -ERR while another shard elects or restarts.
absl::Status keep_trying_shards(const Options& options,
                                absl::FunctionRef<absl::Status(WantedShards&)> attempt) {
  return keep_trying(options.timeout, [&] {
    WantedShards shards;
    for (const PeerList& nodes : options.shards) {
      absl::StatusOr<WantedShard> shard = reach_shard(options, nodes);
      if (!shard.ok()) return shard.status();
      shards.push_back(*std::move(shard));
    }
    const absl::Status status = attempt(shards);
    return absl::IsFailedPrecondition(status) ? absl::UnavailableError(status.message()) : status;
  });
}

absl::Status send_and_say(WantedShards& shards, const Command& command) {
  absl::Status status = shards.front().node.ask(command).status();
  if (status.ok()) say(absl::StrJoin(command, " "));
  return status;
}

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
  if (absl::IsFailedPrecondition(dump.status())) return absl::OkStatus();  // it may be renamed
  absl::Status status = dump.status();
  for (const ListedShard& each : first.known) {
    const auto shard = std::ranges::find(shards, each.id, &WantedShard::id);
    if (status.ok() && each.slots.empty() && each.id != first.id && shard != shards.end())
      status = shard->node.ask({"FUNCTION", "RESTORE", dump->text, "FLUSH"}).status();
  }
  return status;
}

// Sends `command`, which is SHARD REBALANCE or DRAIN, unless it was `sent`. OK if it has nothing
// left to do. A move that the server has given up is kAborted, as it would fail again.
absl::Status make_move_step(WantedShards& shards, Command command, bool& sent) {
  NodeClient& node = shards.front().node;
  if (!sent) {
    absl::Status status = copy_functions_to_new_shards(shards);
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

// For a cluster that cannot answer as a whole. A node that is down may never have started.
absl::Status check_no_node_has_keys(const Options& options, const PeerList& nodes) {
  for (const std::string& address : addresses_of(nodes)) {
    if (!accepts_connections(address)) continue;
    absl::StatusOr<NodeClient> node = NodeClient::open(options.login, address);
    const absl::StatusOr<resp::Reply> info =
        node.ok() ? node->ask({"INFO", "keyspace"}) : node.status();
    if (absl::StrContains(info.status().message(), "The cluster is forming")) continue;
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
