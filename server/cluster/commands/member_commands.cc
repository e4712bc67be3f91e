// MEMBER: who belongs to the cluster. Executed by the leader.
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "base/text.h"
#include "server/cluster/commands/follower_view.h"
#include "server/cluster/commands/handlers.h"
#include "server/cluster/core/cluster_of.h"
#include "server/cluster/members/membership_change.h"
#include "server/engine/access/access.h"
#include "server/engine/access/safe_login.h"
#include "server/engine/arguments.h"
#include "server/engine/node.h"
#include "server/engine/options/cluster_options.h"
#include "server/engine/replies/waiting_sessions.h"

namespace kvorum::server {

namespace {

using replication::Member;
using replication::Membership;
using storage::NodeId;

bool read_id(CommandContext& context, NodeId& id) {
  int64_t number = 0;
  if (!read_integer_between(context, context.arguments[2], 1, UINT16_MAX, number,
                            "ERR a node's id is a number from 1 to 65535")) {
    return false;
  }
  id = NodeId{static_cast<uint16_t>(number)};
  return true;
}

// The argument after the id.
bool check_address(CommandContext& context) {
  if (split_address(context.arguments[3])) return true;
  context.reply.error("ERR the address of a node is written host:port");
  return false;
}

// Appends the change to the log. The reply waits until it is committed.
void propose(CommandContext& context, const absl::StatusOr<Membership>& changed) {
  Cluster& cluster = cluster_of(context.node);
  if (!changed.ok()) {
    const bool later = absl::IsUnavailable(changed.status());
    context.reply.error(base::concat(later ? "TRYAGAIN " : "ERR ", changed.status().message()));
    return;
  }
  if (*changed != cluster.membership()) {
    context.keys.made_record(cluster.driver().change_membership(*changed));
  }
  context.reply.ok();
}

// `address`: nullopt for a removal.
bool check_declared(CommandContext& context, NodeId id, std::optional<std::string_view> address) {
  const absl::Status status =
      cluster_of(context.node).declared_members().check_command(id, address);
  if (!status.ok()) context.reply.error(base::concat("ERR ", status.message()));
  return status.ok();
}

// What the leader knows of a member's progress.
struct MemberView {
  std::string_view role, state;
  int64_t lag_records = -1;  // not known
};

MemberView view_of(Node& node, const Member& member, const FollowerView* follower) {
  const Cluster& cluster = cluster_of(node);
  MemberView view;
  const bool leads = member.id == cluster.leader();
  view.role = leads ? "leader" : member.voter ? "voter" : "learner";
  if (leads) {
    view.state = "online";
    if (cluster.leads()) view.lag_records = 0;
  } else if (follower == nullptr) {
    view.state = "unknown";
  } else if (member.instance == storage::InstanceId{}) {
    view.state = "never-seen";
  } else {
    view.state = follower->connected ? follower->state : "lost";
    view.lag_records = static_cast<int64_t>(follower->lag_records);
  }
  return view;
}

// The version that MEMBER UPGRADE raises the cluster to next. Beside nodes of the last release, a
// cluster that does not serve yet gets what those know.
uint32_t next_version(Node& node) {
  return node.cluster_status().serves() ? node.host().newest_version()
                                        : storage::kOldestRunningVersion;
}

// True: the command is answered. `raising_to`: the version of the raise that it has begun, which
// goes on even under another leader; 0: none.
bool go_on_with_upgrade(Node& node, resp::ReplyWriter& reply, uint32_t& raising_to) {
  Cluster& cluster = cluster_of(node);
  const uint32_t wanted = next_version(node);
  const std::string held_back_by = cluster.versions().held_back_by(wanted);
  // The raise of older data is done, and members of the last release hold back the next one.
  const bool stops_at_last_release =
      raising_to != 0 && raising_to < wanted && !held_back_by.empty();
  if (cluster.version() >= wanted || stops_at_last_release) {
    reply.ok();
    return true;
  }
  // A new leader may not know yet that the version was raised.
  if (cluster.leads() && (raising_to == wanted || !cluster.replica().settled())) return false;
  if (raising_to != wanted && !held_back_by.empty()) {
    reply.error(base::concat("ERR version ", wanted, " is held back by ", held_back_by));
    return true;
  }
  if (!cluster.leads()) {
    reply.error("TRYAGAIN This node is no longer the leader. Ask again.");
    return true;
  }
  if (!node.cluster_status().serves()) {
    raising_to = wanted;
    cluster.versions().ask_for_running_version();
    return false;
  }
  const NodeCount nodes =
      cluster.membership().members.size() > 1 ? NodeCount::kSeveral : NodeCount::kOne;
  if (const std::string why =
          why_login_is_unsafe(node.options().values(), node.access().users(), nodes);
      !why.empty()) {
    reply.error(base::concat("ERR ", why));
    return true;
  }
  raising_to = wanted;
  cluster.versions().raise(wanted);
  return false;
}

}  // namespace

// MEMBER ADD id host:port [LEARNER]
void member_add_command(CommandContext& context) {
  const resp::Arguments& arguments = context.arguments;
  NodeId id{0};
  if (!read_id(context, id)) return;
  const bool stays_learner = arguments.size() == 5 && is_word(arguments[4], "learner");
  if (arguments.size() > 5 || (arguments.size() == 5 && !stays_learner)) {
    context.reply.error(kSyntaxError);
    return;
  }
  if (!check_address(context) || !check_declared(context, id, arguments[3])) return;
  propose(context,
          cluster_of(context.node).with_member({id, std::string(arguments[3])}, stays_learner));
}

// MEMBER LIST
void member_list_command(CommandContext& context) {
  const Cluster& cluster = cluster_of(context.node);
  const std::vector<FollowerView> followers = followers_of(context.node);
  const Membership& membership = cluster.membership();
  if (cluster.leads()) context.keys.depend_on(cluster.replica().membership_lsn());
  context.reply.array(membership.members.size());
  for (const Member& member : membership.members) {
    const auto follower =
        std::find_if(followers.begin(), followers.end(),
                     [&](const FollowerView& each) { return each.id == member.id; });
    const MemberView view =
        view_of(context.node, member, follower == followers.end() ? nullptr : &*follower);
    context.reply.map(7);
    context.reply.bulk("id");
    context.reply.integer(member.id.value());
    context.reply.bulk("address");
    context.reply.bulk(member.address);
    context.reply.bulk("role");
    context.reply.bulk(view.role);
    context.reply.bulk("state");
    context.reply.bulk(view.state);
    context.reply.bulk("lag-records");
    context.reply.integer(view.lag_records);
    context.reply.bulk("promotion");
    context.reply.bulk(member.voter || member.stays_learner ? "none" : "under-way");
    context.reply.bulk("witness");
    context.reply.bulk(cluster.is_witness(member.id) ? "yes" : "no");
  }
}

// MEMBER MOVE id host:port
void member_move_command(CommandContext& context) {
  NodeId id{0};
  if (!read_id(context, id) || !check_address(context)) return;
  if (!check_declared(context, id, context.arguments[3])) return;
  propose(context,
          move_member(cluster_of(context.node).replica(), id, std::string(context.arguments[3])));
}

// MEMBER PROMOTE id
void member_promote_command(CommandContext& context) {
  NodeId id{0};
  if (!read_id(context, id)) return;
  propose(context, promote_member(cluster_of(context.node).replica(), id));
}

// MEMBER REMOVE id
void member_remove_command(CommandContext& context) {
  NodeId id{0};
  if (!read_id(context, id) || !check_declared(context, id, std::nullopt)) return;
  propose(context, remove_member(cluster_of(context.node).replica(), id));
}

// MEMBER UPGRADE. If the leader's build is too old to know the new version, a follower with a newer
// build answers.
void member_upgrade_command(CommandContext& context) {
  Node& node = context.node;
  uint32_t raising_to = 0;
  if (go_on_with_upgrade(node, context.reply, raising_to)) return;
  auto blocked = std::make_unique<Blocked>();
  blocked->unblockable = false;
  blocked->deadline_us =
      node.clock().monotonic_us() + int64_t{1000} * node.options().values().write_timeout_ms;
  blocked->try_finish = [&node, raising_to](Session& session) mutable {
    resp::ReplyWriter reply = session.writer();
    return go_on_with_upgrade(node, reply, raising_to);
  };
  blocked->on_timeout = [&node](Session& session) {
    session.writer().error(base::concat(
        "TIMEOUT version ", next_version(node),
        " is not in force yet, as not every member has saved it. Ask again, or see INFO quorum"));
  };
  node.waits().block(context.session, std::move(blocked));
}

}  // namespace kvorum::server
