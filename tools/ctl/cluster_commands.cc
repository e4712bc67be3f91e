#include "tools/ctl/cluster_commands.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <vector>

#include "absl/strings/str_join.h"
#include "base/text.h"
#include "tools/ctl/attempts.h"
#include "tools/ctl/member_plan.h"
#include "tools/ctl/node_client.h"

namespace kvorum::ctl {
namespace {

using std::chrono::seconds;

absl::Status check_node(const Options& options, const std::string& address, const PeerList& all) {
  absl::StatusOr<NodeClient> node = NodeClient::open(options.login, address);
  if (!node.ok()) return node.status();
  absl::Status status = node->ask({"CLIENT", "CONSISTENCY", "linearizable"}).status();
  if (status.ok()) status = node->ask({"DBSIZE"}).status();  // a key might be another shard's
  if (!status.ok()) return status;
  const absl::StatusOr<ClusterState> cluster = node->read_cluster();
  return cluster.ok() ? check_members(*cluster, all) : cluster.status();
}

struct Declaration {
  bool all_follow = true;  // all connected members have members-follow-peers
  std::string wait_reason = "the leader is changing the members";
};

// Gives the list to each connected member that follows its `peers`, ahead of its files. Without
// `changes`, only to those that still have another list, such as that of a failed upgrade.
absl::StatusOr<Declaration> declare_list(const client::ServerOptions& login,
                                         const ClusterState& cluster, const PeerList& wanted,
                                         bool changes) {
  Declaration result;
  for (const ClusterState::Member& member : cluster.members) {
    // In a copy of a cluster, the address of a lost member may be that of the original.
    if (member.state == "lost" || member.state == "never-seen") continue;
    const auto listed = wanted.find(member.id);
    auto node = NodeClient::open(login, listed == wanted.end() ? member.address : listed->second);
    const auto declared = node.ok() ? node->read_declared() : node.status();
    if (!declared.ok()) {
      // The leader says if too few have the list. But a node that runs may keep a wrong one.
      if (!cluster.follows_peers || is_out_of_service(declared.status())) continue;
      return client::prefixed("could not ask ", declared.status());
    }
    // A learner may not have started yet, and so cannot say.
    if (!declared->follows_peers && member.role != "learner") result.all_follow = false;
    if (!declared->wait_reason.empty()) result.wait_reason = declared->wait_reason;
    if (!declared->follows_peers || (declared->equal && !changes)) continue;
    const auto reply = node->ask({"CONFIG", "SET", "peers", peer_list_text(wanted)});
    if (!reply.ok() && !is_out_of_service(reply.status())) return reply.status();
  }
  return result;
}

absl::Status wait_for_safe_restarts(const Options& options,
                                    const std::vector<std::string>& addresses) {
  return keep_trying(options.timeout, [&] {
    absl::StatusOr<ReachedCluster> cluster = reach_cluster(options.login, addresses);
    if (!cluster.ok()) return cluster.status();
    std::erase_if(cluster->state.members,
                  [&](const auto& member) { return !options.nodes.contains(member.id); });
    return check_restarts(cluster->state);
  });
}

}  // namespace

// Each step is chosen by what the leader reports then, so an interrupted run can be repeated.
absl::Status make_member_steps(const client::ServerOptions& login, const PeerList& wanted,
                               const std::vector<std::string>& addresses) {
  for (;;) {
    absl::StatusOr<ReachedCluster> cluster = reach_cluster(login, addresses);
    if (!cluster.ok()) return cluster.status();
    const absl::StatusOr<Command> command = next_member_command(cluster->state, wanted);
    if (!command.ok()) return command.status();
    // During a rolling restart that turns the option on, only the leader may have it.
    const auto declared = declare_list(login, cluster->state, wanted, !command->empty());
    if (!declared.ok() || command->empty()) return declared.status();
    if (cluster->state.follows_peers && declared->all_follow)
      return absl::UnavailableError(declared->wait_reason);
    absl::Status status;
    // A standalone node learns its own address from that list.
    if (cluster->state.members.size() == 1) {
      status = cluster->node.ask({"CONFIG", "SET", "peers", peer_list_text(wanted)}).status();
    }
    if (status.ok()) status = cluster->node.ask(*command).status();
    if (!status.ok()) return status;
    say(absl::StrJoin(*command, " "));
  }
}

absl::Status change_members(const Options& options) {
  const absl::StatusOr<PeerList> present = read_present_peers(options);
  if (!present.ok()) return present.status();
  // Those that stay come first: a removed node closes its connections.
  std::vector<std::string> addresses = addresses_of(options.nodes);
  for (const auto& [id, address] : *present) {
    if (std::ranges::count(addresses, address) == 0) addresses.push_back(address);
  }
  // If the list is unchanged, a cluster that is down is no error: this may be Argo CD's first sync,
  // or the upgrade that repairs it.
  const bool same_list = present->empty() || *present == options.nodes;
  const bool only_restarts = !options.option_dir.empty() && same_list;
  if (only_restarts) {
    const seconds timeout = present->empty() ? seconds(0) : kShortTimeout;
    const absl::Status status = keep_trying(std::min(timeout, options.timeout), [&] {
      return reach_cluster(options.login, addresses).status();
    });
    if (is_out_of_service(status)) {
      say(base::concat("no leader answers, so the members stay as they are: ", status.message()));
      return absl::OkStatus();
    }
  } else if (options.before_restarts) {
    // First, so that a refusal leaves the members as they are.
    if (absl::Status status = wait_for_safe_restarts(options, addresses); !status.ok())
      return status;
  }
  absl::Status status = keep_trying(
      options.timeout, [&] { return make_member_steps(options.login, options.nodes, addresses); });
  if (!status.ok()) return status;
  say("the members are " + peer_list_text(options.nodes));
  return only_restarts ? wait_for_safe_restarts(options, addresses) : status;
}

absl::Status check_cluster(const Options& options) {
  return keep_trying(options.timeout, [&] {
    const absl::StatusOr<PeerList> nodes =
        options.nodes.empty() ? read_present_peers(options) : options.nodes;
    if (!nodes.ok()) return nodes.status();
    if (nodes->empty())
      return absl::InvalidArgumentError(options.option_dir + " has no file peers");
    for (const auto& [id, address] : *nodes) {
      if (absl::Status status = check_node(options, address, *nodes); !status.ok()) return status;
    }
    say("all nodes vote and serve: " + peer_list_text(*nodes));
    return absl::OkStatus();
  });
}

}  // namespace kvorum::ctl
