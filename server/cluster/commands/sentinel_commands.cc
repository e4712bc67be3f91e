// SENTINEL: every node answers as a Sentinel whose master is the leader, or the source that the
// cluster follows. A node without a master answers in the form that makes client libraries ask the
// next node. That form differs from one subcommand to the next: docs/develop/sentinel.md, Without a
// leader.
#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "base/text.h"
#include "server/cluster/commands/sentinel_fields.h"
#include "server/cluster/commands/sentinel_handlers.h"
#include "server/cluster/commands/shown_members.h"
#include "server/cluster/core/cluster_of.h"
#include "server/cluster/forwarding/unsent_commands.h"
#include "server/engine/dispatch/refusals.h"
#include "server/engine/node.h"
#include "server/engine/replies/waiting_sessions.h"

namespace kvorum::server {

using storage::NodeId;

namespace {

constexpr std::string_view kFailoverInProgress = "INPROG Failover already in progress";
constexpr std::string_view kNoGoodReplica = "NOGOODSLAVE No suitable replica to promote";

// An error and not an empty list, as some tools take any server that answers for a Sentinel.
// False: the reply says what is wrong.
bool has_sentinel_name(CommandContext& context) {
  if (!sentinel_name(context.node.options().values()).empty()) return true;
  context.reply.error("ERR this node has no name for SENTINEL: set the option sentinel-name");
  return false;
}

bool asks_for_own_name(const CommandContext& context) {
  return context.arguments[2] == sentinel_name(context.node.options().values());
}

// False: the reply says what is wrong.
bool may_speak_of_master(CommandContext& context) {
  if (!has_sentinel_name(context)) return false;
  if (!asks_for_own_name(context)) {
    context.reply.error("ERR No such master with that name");
    return false;
  }
  if (cluster_of(context.node).removed()) context.reply.error(kNoMember.text());
  return !cluster_of(context.node).removed();
}

bool names_leader(Node& node) { return leader_for_clients(cluster_of(node)) != NodeId{0}; }

// It ends with a leader or an outage. A node that has just started may be alone for long, and its
// clients had better ask another one.
bool leader_is_expected(Node& node) {
  const Cluster& cluster = cluster_of(node);
  return cluster.started() && !cluster.removed() && !cluster.outage() && !names_leader(node) &&
         (cluster.leader_watch().has_had_leader() || cluster.leads_alone());
}

// Many libraries go through their list only once or twice, and then raise an error. Waiting makes
// an election a pause for them, as it is for other commands.
void answer_after_election(CommandContext& context, void (*answer)(Node&, Session&)) {
  Node& node = context.node;
  const bool follows = node.migration_status().follows_source();
  if (follows || !leader_is_expected(node) || context.session.inside.any()) {
    return answer(node, context.session);
  }
  auto blocked = std::make_unique<Blocked>();
  blocked->unblockable = false;
  blocked->try_finish = [&node, answer](Session& session) {
    if (leader_is_expected(node)) return false;
    answer(node, session);
    return true;
  };
  node.waits().block(context.session, std::move(blocked));
}

void answer_no_leader(Node& node, Session& session) {
  const Cluster& cluster = cluster_of(node);
  session.writer().error(why_not_sent(cluster));
}

void answer_no_master(Node& node, Session& session) {
  if (!node.migration_status().follows_source()) return answer_no_leader(node, session);
  session.writer().error("ERR this cluster follows a source, which is not known to take writes");
}

// While the cluster follows a source, its leader is a replica too, but none serves half a copy.
bool is_listed_as_replica(Node& node, NodeId id) {
  const Cluster& cluster = cluster_of(node);
  if (!cluster.standings().is_announced(id) || cluster.is_witness(id)) return false;
  if (!node.migration_status().follows_source()) return id != cluster.leader();
  return node.migration_status().source == SourcePhase::kFollowing &&
         !cluster.membership().find(id)->address.empty();
}

void write_members_but(Node& node, Session& session, const std::function<bool(NodeId)>& left_out,
                       void (*write)(Node&, Session&, const replication::Member&)) {
  std::vector<replication::Member> members = cluster_of(node).membership().members;
  std::erase_if(members, [&](const replication::Member& member) { return left_out(member.id); });
  session.writer().array(members.size());
  for (const replication::Member& member : members) write(node, session, member);
}

void fail_over_as_leader(CommandContext& context) {
  Cluster& cluster = cluster_of(context.node);
  if (cluster.succession().handing_over() || cluster.replica().transferring()) {
    return context.reply.error(kFailoverInProgress);
  }
  if (cluster.voters() <= 1 || !cluster.succession().hand_over({}).ok()) {
    return context.reply.error(kNoGoodReplica);
  }
  context.reply.ok();
}

void fail_over_as_follower(CommandContext& context) {
  Cluster& cluster = cluster_of(context.node);
  NodeRequests& requests = cluster.requests();
  const int64_t wait_ms = context.node.options().values().write_timeout_ms;
  const std::string_view words[] = {"SENTINEL", "FAILOVER", ""};
  const auto call = requests.ask(cluster.leader(), words, resp::Protocol::kResp2);
  requests.relay_answer(context.session, call, wait_ms);
}

}  // namespace

// SENTINEL CKQUORUM name
void sentinel_ckquorum_command(CommandContext& context) {
  if (!may_speak_of_master(context)) return;
  const Cluster& cluster = cluster_of(context.node);
  const auto usable = static_cast<size_t>(std::ranges::count_if(
      cluster.membership().voters(), [&](NodeId id) { return member_is_up(context.node, id); }));
  // Monitoring scripts compare these texts.
  if (usable > cluster.voters() / 2) {
    return context.reply.simple_string(base::concat(
        "OK ", usable, " usable Sentinels. Quorum and failover authorization can be reached"));
  }
  context.reply.error(base::concat(
      "NOQUORUM ", usable,
      " usable Sentinels. Not enough available Sentinels to reach the specified quorum for this "
      "master. Not enough available Sentinels to reach the majority and authorize a failover"));
}

// SENTINEL FAILOVER name
void sentinel_failover_command(CommandContext& context) {
  Cluster& cluster = cluster_of(context.node);
  const bool passed_on = cluster.requests().serves(context.session);  // the name was checked there
  if (!passed_on && !may_speak_of_master(context)) return;
  if (cluster.leads()) {
    fail_over_as_leader(context);
  } else if (!passed_on && names_leader(context.node)) {
    fail_over_as_follower(context);
  } else if (passed_on || leader_is_expected(context.node)) {
    context.reply.error(kFailoverInProgress);
  } else {
    answer_no_leader(context.node, context.session);
  }
}

// SENTINEL GET-MASTER-ADDR-BY-NAME name
void sentinel_get_master_addr_command(CommandContext& context) {
  if (!has_sentinel_name(context)) return;
  if (!asks_for_own_name(context)) return context.reply.null_array();
  answer_after_election(context, [](Node& node, Session& session) {
    resp::ReplyWriter reply = session.writer();
    // redis-rb gives up at an error.
    if (!names_sentinel_master(node)) return reply.null_array();
    const HostAndPort master = sentinel_master_address(node, session);
    reply.array(2);
    reply.bulk(master.host);
    reply.bulk_integer(master.port);
  });
}

// SENTINEL MASTER name
void sentinel_master_command(CommandContext& context) {
  if (!may_speak_of_master(context)) return;
  answer_after_election(context, [](Node& node, Session& session) {
    // Told of a master that is down, node-redis would ask this node again, for ever.
    if (!names_sentinel_master(node)) return answer_no_master(node, session);
    write_sentinel_master(node, session);
  });
}

// SENTINEL MASTERS
void sentinel_masters_command(CommandContext& context) {
  if (!has_sentinel_name(context)) return;
  answer_after_election(context, [](Node& node, Session& session) {
    // redis-py gives up at an error.
    if (!names_sentinel_master(node)) return session.writer().array(0);
    session.writer().array(1);
    write_sentinel_master(node, session);
  });
}

// SENTINEL MYID
void sentinel_myid_command(CommandContext& context) {
  context.reply.bulk(member_name(context.node, cluster_of(context.node).identity().node));
}

// SENTINEL REPLICAS name
void sentinel_replicas_command(CommandContext& context) {
  if (!may_speak_of_master(context)) return;
  answer_after_election(context, [](Node& node, Session& session) {
    if (!names_sentinel_master(node)) return answer_no_master(node, session);
    const auto left_out = [&node](NodeId id) { return !is_listed_as_replica(node, id); };
    write_members_but(node, session, left_out, write_sentinel_replica);
  });
}

// SENTINEL SENTINELS name
void sentinel_sentinels_command(CommandContext& context) {
  if (!may_speak_of_master(context)) return;
  const auto is_own = [&](NodeId id) { return id == cluster_of(context.node).identity().node; };
  write_members_but(context.node, context.session, is_own, write_sentinel_peer);
}

}  // namespace kvorum::server
