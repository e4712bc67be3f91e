// WAIT and WAITAOF: how many followers have on disk what a session wrote. Only a leader knows.
#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "server/cluster/commands/handlers.h"
#include "server/cluster/core/cluster_of.h"
#include "server/cluster/forwarding/forwarded_client.h"
#include "server/engine/arguments.h"
#include "server/engine/node.h"

namespace kvorum::server {

namespace {

using storage::Lsn;
using storage::Position;

constexpr int64_t kMicrosecondsPerMillisecond = 1000;

// When a wait of so many milliseconds ends, on the monotonic clock; 0: never.
int64_t deadline_us(Node& node, int64_t timeout_ms) {
  int64_t deadline = 0;
  if (timeout_ms == 0 ||
      __builtin_mul_overflow(timeout_ms, kMicrosecondsPerMillisecond, &deadline) ||
      __builtin_add_overflow(deadline, node.clock().monotonic_us(), &deadline)) {
    return 0;
  }
  return deadline;
}

// Followers that have everything up to there on disk.
int64_t followers_with(Node& node, Lsn lsn) {
  const auto& followers = cluster_of(node).replica().progress();
  return std::count_if(followers.begin(), followers.end(),
                       [&](const auto& follower) { return follower.second.match.lsn >= lsn; });
}

bool durable_here(Node& node, Lsn lsn) {
  // Not the commit: under everysec and never a record is committed before it is synced.
  return node.log().wal().synced().lsn >= lsn;
}

enum class Fate : uint8_t {
  kOpen,  // nobody knows yet whether it stays
  kKept,
  kLost,  // another leader has put another record in its place
};

// What has become of a record that this node made, or had, when it led.
Fate fate_of(Node& node, Position record) {
  const replication::Replica& replica = cluster_of(node).replica();
  if (record.lsn <= replica.log().base().lsn) return Fate::kKept;  // committed long ago
  const std::optional<bool> committed = replica.committed(record);
  if (committed.has_value()) return *committed ? Fate::kKept : Fate::kLost;
  return cluster_of(node).leads() && replica.log().contains(record) ? Fate::kKept : Fate::kOpen;
}

// Whether the command's wait is over, and how it answers, for everything up to a record.
struct Question {
  std::function<bool(Lsn lsn)> reached;
  std::function<void(Session& session, Lsn lsn)> answer;
};

// Answers at once or blocks. When this node is not the leader any more, the next one is asked, as
// soon as it is certain that it has what the session wrote.
void wait_until_reached(CommandContext& context, int64_t timeout_ms, Question question) {
  Node& node = context.node;
  // `seen` includes what the session wrote through another leader.
  const Position record = std::max(context.session.last_write, context.session.reads.seen);
  if (question.reached(record.lsn) || context.session.inside.any()) {
    question.answer(context.session, record.lsn);
    return;
  }
  auto blocked = std::make_unique<Blocked>();
  blocked->deadline_us = deadline_us(node, timeout_ms);
  // No follower has a lost record, so the answer counts those that have the largest lsn: none.
  blocked->on_timeout = [&node, record, answer = question.answer](Session& session) {
    answer(session, fate_of(node, record) == Fate::kLost ? Lsn::max() : record.lsn);
  };
  const std::vector<std::string> command(context.arguments.begin(), context.arguments.end());
  blocked->try_finish = [&node, record, command, question](Session& session) {
    const Fate fate = fate_of(node, record);
    if (fate == Fate::kLost) {
      question.answer(session, Lsn::max());
    } else if (fate == Fate::kKept && !cluster_of(node).leads()) {
      session.waits_for->elsewhere = command;
    } else if (fate == Fate::kKept && question.reached(record.lsn)) {
      question.answer(session, record.lsn);
    } else if (cluster_of(node).outage()) {
      session.writer().error(why_not_sent(cluster_of(node)));
    } else {
      return false;
    }
    return true;
  };
  node.waits().block(context.session, std::move(blocked));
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
  if (local == 1 && !context.session.inside.any() &&
      !durable_here(node, context.session.last_write.lsn)) {
    node.log().wal().request_sync();  // goes out at the end of this turn
  }
  wait_until_reached(context, timeout_ms,
                     {.reached =
                          [&node, local, replicas](Lsn lsn) {
                            return (local == 0 || durable_here(node, lsn)) &&
                                   followers_with(node, lsn) >= replicas;
                          },
                      .answer =
                          [&node](Session& session, Lsn lsn) {
                            resp::ReplyWriter reply = session.writer();
                            reply.array(2);
                            reply.integer(durable_here(node, lsn) ? 1 : 0);
                            reply.integer(followers_with(node, lsn));
                          }});
}

}  // namespace kvorum::server
