#include "server/engine/dispatch/newest_changes.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "server/engine/arguments.h"
#include "server/engine/dispatch/gate_choice.h"
#include "server/engine/node.h"
#include "server/engine/replies/reply_gates.h"

namespace kvorum::server {

namespace {

// Writes that are answered during the wait do not prolong it.
ReadWait wait_for_answered_writes(Node& node, const Session& session) {
  const RecordLog& log = node.log();
  // Before its first commit, a leader does not know which records of earlier terms were answered.
  const storage::Lsn answered =
      log.commit().term != log.term()
          ? log.last().lsn
          : std::max({node.cluster_interface().quorum().newest_answered(),
                      node.gates().newest_early_write(), session.reads.seen.lsn});
  return {.since_us = node.clock().patience_us(),
          .answered_lsn = answered,
          .leader_term = log.term(),
          .leader_read_us = confirmed_leader_gate(node).read_us};
}

}  // namespace

bool reads_newest_changes(const Command& command, resp::Arguments arguments) {
  if (command.kind != CommandKind::kCopy || !(command.flags & command_flag::kBlocking))
    return false;
  if (is_word(arguments[1], "NOW")) return true;
  for (size_t option = 2; option < arguments.size(); option += 2) {
    if (is_word(arguments[option], "BLOCK")) return false;
  }
  return true;
}

Placement place_by_answered_writes(Node& node, Session& session, const Command& command,
                                   resp::Arguments arguments) {
  const RecordLog& log = node.log();
  if (!log.leading() || !reads_newest_changes(command, arguments) ||
      node.consistency_of(session) == Consistency::kPrefix) {
    return {};
  }
  if (!session.reads.wait.has_value() || session.reads.wait->leader_term != log.term())
    session.reads.wait = wait_for_answered_writes(node, session);
  const ReadWait& wait = *session.reads.wait;
  // A record beyond the log's end was undone, or lost with an earlier leader.
  const Gate gate{.lsn = std::min(wait.answered_lsn, log.last().lsn),
                  .read_us = wait.leader_read_us};
  if (node.cluster_interface().quorum().gate_view().opens(gate)) return {};
  const int64_t waited_us = node.clock().patience_us() - wait.since_us;
  if (waited_us < int64_t{1000} * node.options().values().write_timeout_ms)
    return {Placement::Kind::kRetryLater};
  return {Placement::Kind::kRefused,
          {RefusalKind::kTryAgain, "The newest changes were not confirmed in time. Ask again."}};
}

}  // namespace kvorum::server
