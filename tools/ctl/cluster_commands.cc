#include "tools/ctl/cluster_commands.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_join.h"
#include "base/text.h"
#include "tools/ctl/attempts.h"
#include "tools/ctl/member_plan.h"
#include "tools/ctl/node_client.h"

namespace kvorum::ctl {
namespace {

using std::chrono::seconds;

absl::StatusOr<ClusterState> check_node(const Options& options, const std::string& address,
                                        const PeerList& all) {
  absl::StatusOr<NodeClient> node = NodeClient::open(options.login, address);
  if (!node.ok()) return node.status();
  absl::Status status = node->ask({"CLIENT", "CONSISTENCY", "linearizable"}).status();
  if (status.ok()) status = node->ask({"DBSIZE"}).status();  // a key might be another shard's
  if (!status.ok()) return status;
  absl::StatusOr<ClusterState> cluster = node->read_cluster();
  if (cluster.ok()) status = check_members(*cluster, all);
  if (!status.ok()) return status;
  return cluster;
}

std::string note_on_witnesses(const ClusterState& cluster) {
  std::string note;
  for (const ClusterState::Member& member : cluster.members) {
    if (member.witness) note += base::concat("; node ", member.id, " is a witness");
  }
  return note;
}

struct Declaration {
  bool all_follow = true;  // all connected members have members-follow-peers
  std::string wait_reason = "the leader is changing the members";
  struct Receiver {
    NodeClient node;
    std::string old_peers;
  };
  std::vector<Receiver> receivers;
};

// Each connected member that follows its `peers` is to get the list, ahead of its files. Without
// `changes`, only those that still have another list, such as that of a failed upgrade.
absl::StatusOr<Declaration> plan_declaration(const client::ServerOptions& login,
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
    const absl::StatusOr<std::string> old_peers = node->read_option("peers");
    if (!old_peers.ok()) return old_peers.status();
    result.receivers.push_back({*std::move(node), *old_peers});
  }
  return result;
}

// With the new list, the leader would go on to change the members after the command has failed.
std::string restore_peers(const Options& options, const std::string& address,
                          const std::string& peers) {
  const absl::Status status =
      ask_once(options.login, address, {"CONFIG", "SET", "peers", peers}).status();
  if (status.ok()) return address + " has its former peers again";
  return base::concat(address, " may still have the new peers (", status.message(), ")");
}

std::string describe_members(const Options& options, const std::vector<std::string>& addresses) {
  const absl::StatusOr<ReachedCluster> cluster = reach_cluster(options.login, addresses);
  if (!cluster.ok()) return "No leader says who the members are now: see MEMBER LIST";
  std::string text = "The members now:";
  for (const ClusterState::Member& member : cluster->state.members)
    text += base::concat(" ", member.id, member.witness ? " (witness)" : "");
  return text;
}

absl::Status declare_list(Procedure& run, Declaration& declaration, const Command& set_peers,
                          bool changes) {
  for (auto& [node, old_peers] : declaration.receivers) {
    if (changes) {
      run.on_failure("members: peers of " + node.address(),
                     std::bind_front(restore_peers, run.options(), node.address(), old_peers));
    }
    absl::Status status = run.send(node, set_peers);
    if (!status.ok() && !is_out_of_service(status)) return status;
  }
  return absl::OkStatus();
}

absl::Status wait_for_safe_restarts(Procedure& run, const std::vector<std::string>& addresses) {
  const Options& options = run.options();
  return run.keep_trying([&] {
    absl::StatusOr<ReachedCluster> cluster = reach_cluster(options.login, addresses);
    if (!cluster.ok()) return cluster.status();
    std::erase_if(cluster->state.members,
                  [&](const auto& member) { return !options.nodes.contains(member.id); });
    return check_restarts(cluster->state);
  });
}

}  // namespace

// Each step is chosen by what the leader reports then, so an interrupted run can be repeated.
absl::Status make_member_steps(Procedure& run, const PeerList& wanted,
                               const std::vector<std::string>& addresses) {
  const Options& options = run.options();
  const Command set_peers = {"CONFIG", "SET", "peers", peer_list_text(wanted)};
  for (;;) {
    absl::StatusOr<ReachedCluster> cluster = reach_cluster(options.login, addresses);
    if (!cluster.ok()) return cluster.status();
    const auto commands = plan_member_commands(cluster->state, wanted);
    if (!commands.ok()) return commands.status();
    const bool changes = !commands->empty();
    // During a rolling restart that turns the option on, only the leader may have it.
    auto declaration = plan_declaration(options.login, cluster->state, wanted, changes);
    if (!declaration.ok()) return declaration.status();
    Plan plan;
    for (const Declaration::Receiver& each : declaration->receivers)
      plan.push_back(step_text(set_peers, each.node.address()));
    for (const Command& command : *commands) plan.push_back(absl::StrJoin(command, " "));
    if (!run.begin(plan)) return absl::OkStatus();

    if (changes) run.on_failure("members", std::bind_front(describe_members, options, addresses));
    absl::Status status = declare_list(run, *declaration, set_peers, changes);
    if (status.ok() && !changes) run.forget("members");
    if (!status.ok() || !changes) return status;
    if (cluster->state.follows_peers && declaration->all_follow)
      return absl::UnavailableError(declaration->wait_reason);
    // A standalone node learns its own address from that list.
    if (cluster->state.members.size() == 1) status = run.send(cluster->node, set_peers);
    if (status.ok()) status = run.send_and_say(cluster->node, commands->front());
    if (!status.ok()) return status;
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
  Procedure run(options);
  absl::Status status;
  // If the list is unchanged, a cluster that is down is no error: this may be Argo CD's first sync,
  // or the upgrade that repairs it.
  const bool same_list = present->empty() || *present == options.nodes;
  const bool only_restarts = !options.option_dir.empty() && same_list;
  if (only_restarts) {
    const auto patience_end =
        std::chrono::steady_clock::now() + (present->empty() ? seconds(0) : kShortTimeout);
    // Nothing is installed yet without that file. A name server that has no way out of its network
    // fails for the names of such nodes, where others say that they do not exist.
    const auto is_absent = [&](const absl::Status& error) {
      return is_out_of_service(error) || (present->empty() && client::is_unresolved(error));
    };
    absl::Status reached;
    status = run.keep_trying([&] {
      reached = reach_cluster(options.login, addresses).status();
      const bool stays_down =
          is_absent(reached) && std::chrono::steady_clock::now() >= patience_end;
      return stays_down ? absl::OkStatus() : reached;
    });
    if (is_absent(reached) && !absl::IsCancelled(status)) {
      say(base::concat("no leader answers, so the members stay as they are: ", reached.message()));
      return absl::OkStatus();
    }
  } else if (options.before_restarts) {
    // First, so that a refusal leaves the members as they are.
    status = wait_for_safe_restarts(run, addresses);
  }
  // A single node grows only when its files have the list, and the chart changes them only after
  // this tool has ended. No node leaves, so there is nothing to wait for.
  const bool grows_from_one =
      present->size() == 1 && options.nodes.contains(present->begin()->first);
  bool awaits_files = false;
  if (status.ok()) {
    status = run.keep_trying([&] {
      const absl::Status step = make_member_steps(run, options.nodes, addresses);
      awaits_files = grows_from_one && absl::IsUnavailable(step) &&
                     base::view(step.message()).contains("files and flags lack");
      return awaits_files ? absl::OkStatus() : step;
    });
  }
  if (awaits_files) {
    say("the node adds the others as soon as its file peers has this list");
  } else if (status.ok()) {
    say(base::concat("the members ", options.dry_run ? "would be " : "are ",
                     peer_list_text(options.nodes)));
  }
  if (status.ok() && only_restarts) status = wait_for_safe_restarts(run, addresses);
  return run.finish(status);
}

absl::Status check_cluster(const Options& options) {
  return keep_trying(options.timeout, [&] {
    const absl::StatusOr<PeerList> nodes =
        options.nodes.empty() ? read_present_peers(options) : options.nodes;
    if (!nodes.ok()) return nodes.status();
    if (nodes->empty())
      return absl::InvalidArgumentError(options.option_dir + " has no file peers");
    absl::StatusOr<ClusterState> cluster;
    for (const auto& [id, address] : *nodes) {
      cluster = check_node(options, address, *nodes);
      if (!cluster.ok()) return cluster.status();
    }
    say("all nodes vote and serve: " + peer_list_text(*nodes) + note_on_witnesses(*cluster));
    return absl::OkStatus();
  });
}

}  // namespace kvorum::ctl
