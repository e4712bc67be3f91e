// Redis' replication commands, and where messages between nodes come in.
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/text.h"
#include "server/cluster/commands/follower_view.h"
#include "server/cluster/commands/handlers.h"
#include "server/cluster/commands/shown_members.h"
#include "server/cluster/core/cluster_of.h"
#include "server/cluster/wire/peer_message.h"
#include "server/engine/arguments.h"
#include "server/engine/node.h"
#include "server/engine/replies/waiting_sessions.h"

namespace kvorum::server {

namespace {

struct FailoverArguments {
  bool abort = false, to = false, force = false, timeout = false;
  std::string_view host;
  int64_t port = 0, timeout_ms = 0;
};

// False: the reply says what is wrong.
bool read_failover(CommandContext& context, FailoverArguments& given) {
  const resp::Arguments& arguments = context.arguments;
  for (size_t i = 1; i < arguments.size(); ++i) {
    const size_t more = arguments.size() - 1 - i;
    if (is_word(arguments[i], "timeout") && more >= 1 && !given.timeout) {
      if (!read_integer(context, arguments[++i], given.timeout_ms)) return false;
      if (given.timeout_ms <= 0) {
        context.reply.error("ERR FAILOVER timeout must be greater than 0");
        return false;
      }
      given.timeout = true;
    } else if (is_word(arguments[i], "to") && more >= 2 && !given.to) {
      if (!read_integer(context, arguments[i + 2], given.port)) return false;
      given.host = arguments[i + 1];
      given.to = true;
      i += 2;
    } else if (is_word(arguments[i], "force") && !given.force) {
      given.force = true;
    } else if (is_word(arguments[i], "abort") && arguments.size() == 2) {
      given.abort = true;
    } else {
      context.reply.error(kSyntaxError);
      return false;
    }
  }
  return true;
}

// The other voter with this address; 0: there is none.
storage::NodeId target_of(const Cluster& cluster, const FailoverArguments& given) {
  for (const replication::Member& member : cluster.membership().members) {
    if (!member.voter || member.id == cluster.replica().id()) continue;
    const HostAndPort address = address_of(member.address);
    if (address.port == given.port && base::equal_ignoring_case(address.host, given.host)) {
      return member.id;
    }
  }
  return storage::NodeId{0};
}

constexpr std::string_view kCannotLead = "ERR this node cannot become the leader: ";

// Empty: it can ask the leader to hand over.
std::string_view why_not_take_over(Cluster& cluster, const Session& session) {
  if (session.inside.any()) return "the command is inside a transaction";
  if (!cluster.replica().is_voter()) return "it is not a voter";
  if (cluster.is_witness()) return "it is a witness";
  if (cluster.ready_link(cluster.leader()) == nullptr) return "it is not connected to a leader";
  return {};
}

// False: the hand-over is still under way.
bool reply_taken_over(const Cluster& cluster, const NodeRequests::Call& call, Session& session) {
  const std::string reply = call.reply.value_or("");
  if (cluster.leads()) {
    session.writer().ok();
  } else if (reply.starts_with("-ERR ")) {
    session.writer().error(base::concat(kCannotLead, reply.substr(5, reply.size() - 7)));
  } else if (reply.starts_with('-')) {
    session.output.buffer().append(reply);
  } else if (cluster.leader() != call.to && cluster.leader() != storage::NodeId{0}) {
    session.writer().error(
        base::concat(kCannotLead, "node ", cluster.leader().value(), " was elected meanwhile"));
  } else {
    return false;
  }
  return true;
}

}  // namespace

void take_over(CommandContext& context) {
  Cluster& cluster = cluster_of(context.node);
  if (const std::string_view why = why_not_take_over(cluster, context.session); !why.empty()) {
    return context.reply.error(base::concat(kCannotLead, why));
  }
  const HostAndPort own = address_of(cluster.membership().find(cluster.replica().id())->address);
  const std::string port = std::to_string(own.port);
  const std::string_view words[] = {"FAILOVER", "TO", own.host, port};
  const auto call = cluster.requests().ask(cluster.leader(), words, resp::Protocol::kResp2);
  auto blocked = std::make_unique<Blocked>();
  blocked->unblockable = false;
  // The leader tries for one election timeout, and the election may take another two.
  blocked->deadline_us = context.node.clock().monotonic_us() + 4 * cluster.election_timeout_us();
  blocked->on_timeout = [](Session& session) {
    session.writer().error("TIMEOUT Leadership was not handed over in time. ROLE says who leads.");
  };
  blocked->try_finish = [&node = context.node, &cluster, call](Session& session) {
    // It was so far behind that it has only now heard of the source.
    if (!cluster.leads() || !node.migration_status().follows_source()) {
      return reply_taken_over(cluster, *call, session);
    }
    session.writer().error("TRYAGAIN This node leads now, and still follows a source. Ask again.");
    return true;
  };
  context.node.waits().block(context.session, std::move(blocked));
}

// FAILOVER [TO host port [FORCE]] [ABORT] [TIMEOUT milliseconds]
void failover_command(CommandContext& context) {
  // The rest of the transaction would write while this node is giving up leadership.
  if (context.session.inside.any()) {
    return context.reply.error("ERR Command not allowed inside a transaction");
  }
  FailoverArguments given;
  if (!read_failover(context, given)) return;
  Cluster& cluster = cluster_of(context.node);
  if (given.abort) {
    if (!cluster.succession().handing_over())
      return context.reply.error("ERR No failover in progress.");
    cluster.succession().abort();
    return context.reply.simple_string("OK");
  }
  if (cluster.succession().handing_over())
    return context.reply.error("ERR FAILOVER already in progress.");
  if (!cluster.leads()) {
    return context.reply.error("ERR FAILOVER is not valid when server is a replica.");
  }
  if (cluster.voters() <= 1) {
    return context.reply.error("ERR FAILOVER requires connected replicas.");
  }
  if (given.force && !(given.timeout && given.to)) {
    return context.reply.error(
        "ERR FAILOVER with force option requires both a timeout and target HOST and IP.");
  }
  HandOver::Request request;
  request.timeout_us = given.timeout_ms * 1000;
  request.force = given.force;
  if (given.to) {
    request.to = target_of(cluster, given);
    if (request.to == storage::NodeId{0}) {
      return context.reply.error("ERR FAILOVER target HOST and PORT is not a replica.");
    }
  }
  const absl::Status begun = cluster.succession().hand_over(request);
  if (!begun.ok()) return context.reply.error(base::concat("ERR ", begun.message()));
  context.reply.simple_string("OK");
}

// REPLCONF [option value [option value ...]]
void replconf_command(CommandContext& context) {
  const resp::Arguments& arguments = context.arguments;
  // Replicas of Redis and Valkey say ACK and VERSION, too.
  const bool from_peer = context.session.peer != storage::NodeId{0};
  if (arguments.size() >= 2 && peer::is_peer_word(arguments[1]) &&
      (from_peer || !(is_word(arguments[1], "ack") || is_word(arguments[1], "version")))) {
    Session& session = context.session;
    cluster_of(context.node).receive(session, arguments);
    // A HELLO that got a challenge is about to be counted as a client's command.
    if (session.peer == storage::NodeId{0} && session.open() && is_word(arguments[1], "hello") &&
        session.proxy.call_report == nullptr) {
      --context.node.statistics().commands_processed;
    }
    return;
  }
  if (arguments.size() % 2 == 0) {
    context.reply.error(kSyntaxError);
    return;
  }
  for (size_t i = 1; i < arguments.size(); i += 2) {
    if (is_word(arguments[i], "ack") || is_word(arguments[i], "getack")) return;  // no reply
  }
  context.reply.ok();
}

void become_leader(CommandContext& context) {
  const Cluster& cluster = cluster_of(context.node);
  // A forwarded transaction runs at the leader, but means the client's node.
  const bool leads =
      (cluster.leads() || cluster.only_voter()) && context.session.proxy.client == nullptr;
  leads ? context.reply.ok() : take_over(context);
}

namespace {

// [ip, port, offset] of each follower that is there.
void reply_master(CommandContext& context, std::span<const FollowerView> replicas) {
  std::vector<FollowerView> followers = connected_followers(context.node);
  followers.insert(followers.end(), replicas.begin(), replicas.end());
  context.reply.array(3);
  context.reply.bulk("master");
  context.reply.integer(static_cast<int64_t>(context.node.log().commit().lsn.value()));
  context.reply.array(followers.size());
  for (const FollowerView& follower : followers) {
    context.reply.array(3);
    context.reply.bulk(follower.address.host);
    context.reply.bulk_integer(follower.address.port);
    context.reply.bulk_integer(static_cast<int64_t>(follower.durable_lsn.value()));
  }
}

std::string_view link_state(const Cluster& cluster) {
  if (cluster.leader() == storage::NodeId{0}) return "connect";
  return cluster.snapshots().receiving() ? "sync" : "connected";
}

void reply_follower(CommandContext& context) {
  const HostAndPort leader = address_of(cluster_of(context.node).leader_address());
  context.reply.array(5);
  context.reply.bulk("slave");
  context.reply.bulk(leader.host);
  context.reply.integer(leader.port);
  context.reply.bulk(link_state(cluster_of(context.node)));
  context.reply.integer(static_cast<int64_t>(context.node.log().applied().lsn.value()));
}

// As a Sentinel does, with the name of its master.
void reply_witness(CommandContext& context) {
  context.reply.array(2);
  context.reply.bulk("sentinel");
  context.reply.array(1);
  context.reply.bulk(sentinel_name(context.node.options().values()));
}

}  // namespace

void reply_role(CommandContext& context, std::span<const FollowerView> replicas) {
  if (context.node.is_witness()) {
    reply_witness(context);
  } else if (context.node.appears_as_replica()) {
    reply_follower(context);
  } else {
    reply_master(context, replicas);
  }
}

}  // namespace kvorum::server
