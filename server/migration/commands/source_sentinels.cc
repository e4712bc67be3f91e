// What the source's Sentinels see of a node, and what their SLAVEOF does. To them every node is a
// replica that must not be promoted, and that obeys at once: they reconfigure one replica after the
// other, and the rest would wait for this one. docs/develop/sentinel.md, Sentinels of a source.
#include <algorithm>
#include <string>

#include "server/cluster/commands/follower_view.h"
#include "server/cluster/commands/sentinel_handlers.h"
#include "server/cluster/core/cluster_of.h"
#include "server/engine/arguments.h"
#include "server/engine/options/cluster_options.h"
#include "server/engine/stats/info_lines.h"
#include "server/migration/commands/handlers.h"
#include "server/migration/core/migration.h"

namespace kvorum::server {

namespace {

// Sentinels use numeric addresses, also for members that are known by name.
bool may_be_member(Node& node, const HostAndPort& named) {
  const auto& members = cluster_of(node).membership().members;
  return members.size() > 1 && std::ranges::any_of(members, [&](const replication::Member& each) {
           const HostAndPort own = address_of(each.address);
           const bool numeric = own.host.find_first_not_of("0123456789.") == std::string::npos;
           return own.port == named.port && (own.host == named.host || !numeric);
         });
}

// The Sentinels of a source go on watching a node that was wiped, or whose move was given up.
bool is_order_from_outside(Node& node, const std::string& address) {
  if (!cluster_of(node).started()) return false;
  if (node.migration_status().follows_source()) return true;
  const bool had_source = migration_of(node).source().state().has_value();
  const bool is_empty = node.role().holds_data && node.keyspace().keys_of_clients() == 0 &&
                        !cluster_of(node).snapshots().keyspace_dropped();
  return (had_source || is_empty) && !may_be_member(node, address_of(address));
}

}  // namespace

bool answer_sentinel_of_source(CommandContext& context, std::span<const QueuedCommand> queued,
                               const QueuedCommand& replicaof) {
  Node& node = context.node;
  VisitingSentinels& sentinels = migration_of(node).source().visitors();
  const bool follows = node.migration_status().follows_source();
  const std::optional<std::string> address =
      join_address(replicaof.arguments[1], replicaof.arguments[2]);
  if (!address.has_value()) {
    if (!follows && sentinels.order_of(context.session) == nullptr) return false;
    context.reply.error(
        "EXECABORT Transaction discarded because of: no Sentinel may promote kvorum in place of "
        "a Redis");
    return true;
  }
  if (!is_order_from_outside(node, *address)) return false;
  sentinels.told(context.session, *address);
  if (!follows) return false;
  // The address goes into the log and not into a file, and no client has to reconnect.
  context.reply.array(queued.size());
  for (const QueuedCommand& each : queued) {
    each.command->name == "client|kill" ? context.reply.integer(0) : context.reply.ok();
  }
  return true;
}

bool write_replication_for_sentinel(Node& node, const Session& session, InfoLines& lines) {
  Source& source = migration_of(node).source();
  const bool follows = node.migration_status().follows_source();
  const VisitingSentinels::Order* const order = source.visitors().order_of(session);
  if (order == nullptr && !(follows && is_named_as_sentinel(session))) return false;
  source.visitors().note_visit();
  const bool obeys = order != nullptr && (!follows || source.visitors().is_recent(*order));
  const HostAndPort master = address_of(obeys ? order->address : source.state()->address);
  const SourceLink::Figures figures =
      source.link() != nullptr ? source.link()->figures() : SourceLink::Figures();
  lines.add("role", "slave");
  lines.add("master_host", std::string_view(master.host));
  lines.add("master_port", master.port);
  lines.add("master_link_status", obeys || figures.follows ? "up" : "down");
  lines.add("slave_repl_offset", figures.committed_offset);
  lines.add("slave_priority", 0);
  lines.add("slave_read_only", 1);
  // Sentinels name the announced replicas to clients that want to read.
  const bool has_its_data =
      figures.follows && (!obeys || order->address == source.state()->address);
  lines.add("replica_announced", has_its_data && !figures.stalled ? 1 : 0);
  return true;
}

}  // namespace kvorum::server
