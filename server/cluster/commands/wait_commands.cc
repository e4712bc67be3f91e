// WAIT and WAITAOF: how many followers have on disk what a session wrote. Only a leader knows.
#include <algorithm>

#include "server/cluster/commands/handlers.h"
#include "server/cluster/commands/record_wait.h"
#include "server/cluster/core/cluster_of.h"
#include "server/engine/arguments.h"
#include "server/engine/node.h"
#include "storage/log/wal.h"

namespace kvorum::server {

namespace {

using storage::Lsn;

// If the client has neither written nor read, the followers that are connected count, as in Redis.
bool reaches(const replication::Progress& follower, Lsn has, Lsn wanted) {
  return wanted == Lsn{0} ? follower.active : has >= wanted;
}

// Followers that have acknowledged everything up to there.
int64_t followers_with(Node& node, Lsn lsn) {
  return std::ranges::count_if(cluster_of(node).replica().progress(), [lsn](const auto& each) {
    return reaches(each.second, each.second.match.lsn, lsn);
  });
}

int64_t followers_that_synced(Node& node, Lsn lsn) {
  return std::ranges::count_if(cluster_of(node).replica().progress(), [lsn](const auto& each) {
    return reaches(each.second, each.second.synced, lsn);
  });
}

bool durable_here(Node& node, Lsn lsn) {
  // Not the commit: under everysec and never a record is committed before it is synced.
  return node.log().wal().surely_synced() >= lsn;
}

}  // namespace

// WAIT numreplicas timeout
void wait_command(CommandContext& context) {
  Node& node = context.node;
  int64_t replicas = 0, timeout_ms = 0;
  if (!read_integer(context, context.arguments[1], replicas)) return;
  if (!read_timeout_ms(context, context.arguments[2], timeout_ms)) return;
  wait_until_reached(
      context, timeout_ms,
      {.reached = [&node, replicas](Lsn lsn) { return followers_with(node, lsn) >= replicas; },
       .answer = [&node](Session& session,
                         Lsn lsn) { session.writer().integer(followers_with(node, lsn)); }});
}

// WAITAOF numlocal numreplicas timeout
void waitaof_command(CommandContext& context) {
  Node& node = context.node;
  int64_t local = 0, replicas = 0, timeout_ms = 0;
  if (!read_integer_between(context, context.arguments[1], 0, 1, local)) return;
  if (!read_integer(context, context.arguments[2], replicas)) return;
  if (replicas < 0) {
    context.reply.error("ERR value is out of range, must be positive");
    return;
  }
  if (!read_timeout_ms(context, context.arguments[3], timeout_ms)) return;
  // Under fsync never, nobody would sync without being asked.
  const auto reached = [&node, local, replicas, waits = !context.session.inside.any()](Lsn lsn) {
    const bool here = local == 0 || durable_here(node, lsn);
    const bool there = followers_that_synced(node, lsn) >= replicas;
    if (waits && !here) node.log().wal().request_sync();
    if (waits && !there) cluster_of(node).driver().ask_followers_to_sync(lsn);
    return here && there;
  };
  wait_until_reached(context, timeout_ms,
                     {.reached = reached, .answer = [&node](Session& session, Lsn lsn) {
                        resp::ReplyWriter reply = session.writer();
                        reply.array(2);
                        reply.integer(durable_here(node, lsn) ? 1 : 0);
                        reply.integer(followers_that_synced(node, lsn));
                      }});
}

}  // namespace kvorum::server
