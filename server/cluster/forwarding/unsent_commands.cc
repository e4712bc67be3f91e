#include "server/cluster/forwarding/unsent_commands.h"

#include <vector>

#include "base/text.h"
#include "server/cluster/forwarding/unanswered_commands.h"
#include "server/engine/arguments.h"
#include "server/engine/command/command_lookup.h"
#include "server/engine/dispatch/refusals.h"
#include "server/engine/dispatch/request_ids.h"
#include "server/engine/node.h"
#include "server/engine/options/write_timeout.h"

namespace kvorum::server {

using storage::NodeId;

namespace {

// See ClusterInterface::send_away. A transaction goes by its first command.
std::string redirection_of_unsent(Node& node, const Session& session,
                                  const ForwardedCommand& unsent) {
  std::string_view words = unsent.words;
  std::vector<std::string_view> arguments;
  if (!node.appears_as_redis_cluster() || !peer::take_words(words, arguments) || arguments.empty())
    return {};
  std::string error;
  const Command* const command = node.commands().resolve(session, arguments, error);
  return error.empty() ? node.cluster_interface().send_away(session, *command, arguments) : "";
}

// Empty if none of its commands is disabled.
std::string error_if_disabled(const CommandNames& names, const ForwardedCommand& unsent) {
  std::string_view words = unsent.words;
  std::vector<std::string_view> arguments;
  while (peer::take_words(words, arguments)) {
    resp::Arguments called = arguments;
    if (called.size() > kOnceWords && is_word(called[0], "once") && has_a_name(names, "once"))
      called = called.subspan(kOnceWords);
    if (has_a_name(names, base::lower(called[0]))) continue;
    return base::concat(
        unsent.settings.transaction ? "EXECABORT Transaction discarded because of: " : "",
        unknown_command(called));
  }
  return {};
}

}  // namespace

std::string why_not_sent(const ClusterView& cluster) {
  if (cluster.removed()) return kNoMember.text();
  const NodeId leader = cluster.leader();
  if (leader != cluster.elected()) {
    return base::concat("CLUSTERDOWN The cluster has no leader until its witness, node ",
                        cluster.elected().value(), ", has brought a data node up to date");
  }
  if (leader == NodeId{0}) {
    return base::concat("CLUSTERDOWN The cluster has no leader",
                        cluster.why_cannot_elect().empty() ? "" : ", and can never elect one: ",
                        cluster.why_cannot_elect());
  }
  return cluster.ready_link(leader) == nullptr
             ? "CLUSTERDOWN The leader cannot be reached from this node"
             : "CLUSTERDOWN The leader takes no more commands from this node";
}

// Long commands of other clients may be ahead of it on the link.
int64_t UnsentCommands::deadline_us() const {
  const PeerLink* link = cluster_.ready_link(cluster_.leader());
  const size_t before = link == nullptr ? 0 : link->queued_bytes();
  return node_.clock().patience_us() + write_timeout_us(node_.options().values(), before);
}

void UnsentCommands::move_deadline(ForwardedCommand& command) const {
  const bool at_leader = command.state == State::kSent || cluster_.leads();
  if (at_leader == (command.deadline_us == ForwardedCommand::kNever)) return;
  if (at_leader) {
    command.left_us = command.deadline_us - node_.clock().patience_us();
    command.deadline_us = ForwardedCommand::kNever;
  } else {
    // A client in BLPOP may wait through many failovers, so each one gives it a new timeout.
    command.deadline_us =
        command.waits_for_key() ? deadline_us() : node_.clock().patience_us() + command.left_us;
  }
}

void UnsentCommands::give_up_overdue(bool behind_own, GiveUp give_up) {
  const bool outage = cluster_.outage() || cluster_.removed();
  const int64_t now_us = node_.clock().patience_us(), renewed_us = deadline_us();
  for (size_t i = queue_.first_waiting(); i < queue_.size(); ++i) {
    ForwardedCommand& command = queue_[i];
    if (command.state != State::kWaiting) continue;
    if (behind_own && !outage) command.deadline_us = renewed_us;
    if (!outage && now_us < command.deadline_us) continue;
    if (command.may_have_published()) {
      give_up(command, kLeaderLost);
    } else {
      const std::string moved = redirection_of_unsent(node_, session_, command);
      give_up(command, moved.empty() ? why_not_sent(cluster_) : moved);
    }
  }
}

void UnsentCommands::give_up_disabled(GiveUp give_up) {
  for (ForwardedCommand& command : queue_) {
    // After a lost attempt, the error could be untrue.
    if (command.state != State::kWaiting || command.losses > 0) continue;
    const std::string error = error_if_disabled(node_.options().values().command_names, command);
    if (!error.empty()) give_up(command, error);
  }
}

}  // namespace kvorum::server
