#include "server/cluster/commands/record_wait.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "server/cluster/core/cluster_of.h"
#include "server/cluster/forwarding/forwarded_client.h"
#include "server/engine/node.h"

namespace kvorum::server {

using storage::Lsn;
using storage::Position;

namespace {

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

}  // namespace

void wait_until_reached(CommandContext& context, int64_t timeout_ms,
                        const RecordQuestion& question) {
  Node& node = context.node;
  // `seen` includes what the session wrote through another leader.
  const Position record = std::max(context.session.last_write, context.session.reads.seen);
  const auto answer_now = [&node, record, answer = question.answer](Session& session) {
    answer(session, fate_of(node, record) == Fate::kLost ? Lsn::max() : record.lsn);
  };
  if (question.reached(record.lsn) || context.session.inside.any()) {
    return answer_now(context.session);
  }
  auto blocked = std::make_unique<Blocked>();
  blocked->deadline_us = deadline_us(node, timeout_ms);
  blocked->on_timeout = answer_now;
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

}  // namespace kvorum::server
