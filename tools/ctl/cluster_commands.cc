#include "tools/ctl/cluster_commands.h"

#include <algorithm>
#include <chrono>
#include <iostream>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_join.h"
#include "base/text.h"
#include "tools/ctl/member_plan.h"
#include "tools/ctl/node_client.h"

namespace kvorum::ctl {
namespace {

using std::chrono::seconds;
using std::chrono::steady_clock;

// Long enough for an election, or for a node that is just restarting.
constexpr seconds kShortTimeout{10};

void say(std::string_view line) { std::cout << line << '\n' << std::flush; }

// Repeats `attempt` while a node is unavailable or may still lack a new password, and for a short
// time after a refusal.
absl::Status keep_trying(seconds timeout, absl::FunctionRef<absl::Status()> attempt) {
  const steady_clock::time_point begin = steady_clock::now();
  absl::Status last_said;
  for (;;) {
    absl::Status status = attempt();
    const auto waited = steady_clock::now() - begin;
    // A refusal may rest on a node that is about to return.
    const bool retry = absl::IsUnavailable(status) || absl::IsUnauthenticated(status) ||
                       (absl::IsFailedPrecondition(status) && waited < kShortTimeout);
    if (!retry || waited >= timeout) return status;
    if (std::exchange(last_said, status) != status)
      say(base::concat("waiting: ", status.message()));
    std::this_thread::sleep_for(std::chrono::milliseconds(500));
  }
}

struct ReachedCluster {
  NodeClient node;
  ClusterState state;
};

// Through the first node that has a leader. kUnavailable only if all nodes are.
absl::StatusOr<ReachedCluster> reach_cluster(const Options& options,
                                             const std::vector<std::string>& addresses) {
  absl::Status unavailable, refusal;
  for (const std::string& address : addresses) {
    absl::StatusOr<NodeClient> node = NodeClient::open(options.login, address);
    absl::StatusOr<ClusterState> state = node.ok() ? node->read_cluster() : node.status();
    if (state.ok()) return ReachedCluster{*std::move(node), *std::move(state)};
    (absl::IsUnavailable(state.status()) ? unavailable : refusal).Update(state.status());
  }
  return refusal.ok() ? unavailable : refusal;
}

// Each step is chosen by what the leader reports then, so an interrupted run can be repeated.
absl::Status make_member_steps(const Options& options, const std::vector<std::string>& addresses) {
  for (;;) {
    absl::StatusOr<ReachedCluster> cluster = reach_cluster(options, addresses);
    if (!cluster.ok()) return cluster.status();
    const absl::StatusOr<Command> command = next_member_command(cluster->state, options.nodes);
    if (!command.ok() || command->empty()) return command.status();
    absl::Status status;
    // A standalone node learns its own address from that list.
    if (cluster->state.members.size() == 1) {
      status =
          cluster->node.ask({"CONFIG", "SET", "peers", peer_list_text(options.nodes)}).status();
    }
    if (status.ok()) status = cluster->node.ask(*command).status();
    if (!status.ok()) return status;
    say(absl::StrJoin(*command, " "));
  }
}

absl::Status check_node(const Options& options, const std::string& address, const PeerList& all) {
  absl::StatusOr<NodeClient> node = NodeClient::open(options.login, address);
  if (!node.ok()) return node.status();
  absl::Status status = node->ask({"CLIENT", "CONSISTENCY", "linearizable"}).status();
  if (status.ok()) status = node->ask({"EXISTS", "kvorum-ctl"}).status();
  if (!status.ok()) return status;
  const absl::StatusOr<ClusterState> cluster = node->read_cluster();
  return cluster.ok() ? check_members(*cluster, all) : cluster.status();
}

}  // namespace

absl::Status change_members(const Options& options) {
  const absl::StatusOr<PeerList> present = read_present_peers(options);
  if (!present.ok()) return present.status();
  // Those that stay come first: a removed node closes its connections.
  std::vector<std::string> addresses;
  for (const PeerList* list : {&options.nodes, &*present}) {
    for (const auto& [id, address] : *list) {
      if (std::ranges::count(addresses, address) == 0) addresses.push_back(address);
    }
  }
  // If the list is unchanged, a cluster that is down is no error: this may be Argo CD's first sync,
  // or the upgrade that repairs it.
  const bool same_list = present->empty() || *present == options.nodes;
  const bool before_restarts = !options.option_dir.empty() && same_list;
  if (before_restarts) {
    const seconds timeout = present->empty() ? seconds(0) : kShortTimeout;
    const absl::Status status = keep_trying(std::min(timeout, options.timeout), [&] {
      return reach_cluster(options, addresses).status();
    });
    if (absl::IsUnavailable(status)) {
      say(base::concat("no leader answers, so the members stay as they are: ", status.message()));
      return absl::OkStatus();
    }
  }
  absl::Status status =
      keep_trying(options.timeout, [&] { return make_member_steps(options, addresses); });
  if (!status.ok()) return status;
  say("the members are " + peer_list_text(options.nodes));
  if (!before_restarts) return status;
  return keep_trying(options.timeout, [&] {
    const absl::StatusOr<ReachedCluster> cluster = reach_cluster(options, addresses);
    return cluster.ok() ? check_restarts(cluster->state) : cluster.status();
  });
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
