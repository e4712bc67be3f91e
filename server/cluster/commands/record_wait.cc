#include "server/cluster/commands/record_wait.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "server/cluster/core/cluster_of.h"
#include "server/cluster/forwarding/last_write.h"
#include "server/cluster/forwarding/unsent_commands.h"
#include "server/engine/node.h"
#include "server/engine/replies/waiting_sessions.h"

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

}  // namespace

void wait_until_reached(CommandContext& context, int64_t timeout_ms,
                        const RecordQuestion& question) {
  Node& node = context.node;
  // What the client has read counts too: a repeated SETNX only finds what the first one wrote.
  const Position write = last_write_of(context.session);
  const Position record = fate_of(cluster_of(node).replica(), write) == Fate::kKept
                              ? std::max(write, context.session.reads.seen)
                              : write;
  const auto kept = [&node, record] {
    return fate_of(cluster_of(node).replica(), record) == Fate::kKept;
  };
  const auto answer_now = [kept, record, answer = question.answer](Session& session) {
    answer(session, kept() ? record.lsn : Lsn::max());
  };
  const bool lost = fate_of(cluster_of(node).replica(), record) == Fate::kLost;
  if (lost || question.reached(record.lsn) || context.session.inside.any()) {
    return answer_now(context.session);
  }
  auto blocked = std::make_unique<Blocked>();
  blocked->deadline_us = deadline_us(node, timeout_ms);
  blocked->on_timeout = answer_now;
  const std::vector<std::string> command(context.arguments.begin(), context.arguments.end());
  blocked->try_finish = [&node, record, command, question](Session& session) {
    const Fate fate = fate_of(cluster_of(node).replica(), record);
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
