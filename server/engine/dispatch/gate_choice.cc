#include "server/engine/dispatch/gate_choice.h"

#include <algorithm>

#include "server/engine/access/access.h"
#include "server/engine/dispatch/uncommitted_settings.h"
#include "server/engine/node.h"
#include "server/engine/replies/reply_gates.h"
#include "storage/keyspace/script_keys.h"

namespace kvorum::server {

using storage::Lsn;
using storage::Position;

replication::WriteQuorum write_quorum_of(const ClusterStatus& cluster, const Session& session) {
  return session.settings.write_quorum.value_or(cluster.write_quorum);
}

size_t missing_voters(Node& node, const Session& session) {
  const size_t voters = node.cluster_status().voters;
  size_t needed = write_quorum_of(node.cluster_status(), session).needed(voters);
  if (const auto wanted = static_cast<size_t>(node.options().values().min_replicas_to_write)) {
    // Redis replicas make up only for voters that the cluster does not have.
    const size_t beyond_voters = wanted + 1 - std::min(wanted + 1, std::max<size_t>(voters, 1));
    needed = std::max(needed,
                      wanted + 1 - std::min(beyond_voters, node.migration_status().good_replicas));
  }
  if (needed <= 1) return 0;
  return needed - std::min(needed, node.cluster_interface().quorum().reachable_voters());
}

void depend_on_all_it_shows(Node& node, const Command& command) {
  if (!(command.flags & command_flag::kOfScripts)) {
    node.keys().basis().dependency = node.log().last().lsn;
    return;
  }
  for (const auto key : {storage::kScriptsKey, storage::kFunctionsKey, storage::kScriptFlushesKey})
    node.keys().depend_on_system_key(key);
}

namespace {

constexpr uint64_t kWaitsForMajority =
    command_flag::kSetsOptions | command_flag::kSetsUsers | command_flag::kOfRegions;

// Makes the gate of a write wait for the session's write quorum, not only for the commit.
// The members may change before the gate opens. So "majority" and "all" are counted when it opens.
void wait_for_voters(Node& node, const Session& session, Gate& gate) {
  const uint16_t setting = write_quorum_of(node.cluster_status(), session).setting();
  gate.all = setting == replication::WriteQuorum::kAll;
  if (gate.all || setting == replication::WriteQuorum::kMajority) return;
  gate.voters = setting;
  // A right that is withdrawn in a transaction must not come back with the next leader.
  gate.committed =
      setting >= node.cluster_status().voters / 2 + 1 || gate.lsn == node.access().changed_at();
  if (gate.may_open_before_commit()) node.gates().early_write(gate.lsn);
}

// For a reply that is made later than its record, such as that of a retry. It waits for the commit,
// and for the session's write quorum if that is more than half of the voters. Updates the session.
std::optional<Gate> committed_write_gate(Node& node, Session& session, Position record) {
  session.last_write = std::max(session.last_write, record);
  session.reads.see(record);
  Gate gate{.lsn = record.lsn, .term = record.term, .deadline_us = node.gates().deadline_us()};
  const size_t voters = node.cluster_status().voters;
  if (write_quorum_of(node.cluster_status(), session).needed(voters) > voters / 2)
    wait_for_voters(node, session, gate);
  if (node.cluster_interface().quorum().gate_view().opens(gate)) return std::nullopt;
  return gate;
}

bool may_be_deposed(Node& node, int64_t at_us) {
  return !node.cluster_status().only_voter &&
         !node.cluster_interface().quorum().lease_covers(at_us);
}

// What a read's reply waits for at the leader: that the records it shows are committed, and that
// this node was certainly the leader when it read. A follower only shows what is committed.
std::optional<Gate> read_gate(Node& node, const Session& session, int64_t begin_us) {
  ClusterQuorum& cluster = node.cluster_interface().quorum();
  const ReplyBasis& basis = node.keys().basis();
  Gate gate;
  if (basis.dependency > node.log().commit().lsn) gate.lsn = basis.dependency;
  // With consistency `prefix` a read may be old, so nothing has to be confirmed. A write that has
  // changed nothing, such as SETNX of a key that exists, must not have decided by old data.
  constexpr uint64_t kMayWrite = command_flag::kWrite | command_flag::kExec;
  if (basis.reads && may_be_deposed(node, begin_us) &&
      (node.consistency_of(session) != Consistency::kPrefix ||
       (session.activity.last_command->flags & kMayWrite))) {
    gate.read_us = cluster.confirm_leadership(begin_us);
  }
  if (gate.lsn == Lsn{0} && gate.read_us == INT64_MIN) return std::nullopt;
  gate.deadline_us = node.gates().deadline_us();
  return gate;
}

}  // namespace

std::optional<Gate> choose_gate(Node& node, Session& session, const Command& command,
                                Position written, bool recorded, int64_t begin_us) {
  const ReplyBasis& basis = node.keys().basis();
  std::optional<Gate> gate;
  if (written.lsn != Lsn{0} && !recorded && basis.answers_retry) {
    gate = committed_write_gate(node, session, written);
  } else if (written.lsn != Lsn{0}) {
    session.last_write = written;
    session.reads.see(written);
    gate =
        Gate{.lsn = written.lsn, .term = written.term, .deadline_us = node.gates().deadline_us()};
    gate->is_new_record = recorded;
    if (recorded && !(command.flags & kWaitsForMajority)) wait_for_voters(node, session, *gate);
  } else {
    if (node.log().leading()) gate = read_gate(node, session, begin_us);
    if (basis.reads) session.reads.see(position_shown(node));
  }
  return gate;
}

void wait_for_regions(Node& node, const Session& session, bool writing, Position written,
                      std::optional<Gate>& gate) {
  node.regions().extend_gate(session, writing || written.lsn != Lsn{0}, gate);
  // The write has happened: undoing a later record must not turn its reply into "not executed".
  if (gate.has_value() && written.lsn != Lsn{0})
    gate->lsn = std::min(gate->lsn, std::max(written.lsn, node.log().commit().lsn));
}

std::optional<Gate> late_write_gate(Node& node, Session& session, std::optional<Position> record) {
  std::optional<Gate> gate;
  if (record.has_value()) gate = committed_write_gate(node, session, *record);
  if (node.region_status().active)
    wait_for_regions(node, session, /*writing=*/true, node.log().commit(), gate);
  return gate;
}

std::optional<Gate> refusal_gate(Node& node, const Command* command, RefusalKind kind) {
  if (command == nullptr || (command->flags & command_flag::kFromPeers)) return std::nullopt;
  if (kind == RefusalKind::kTryAgain || kind == RefusalKind::kBusy) return std::nullopt;
  const RecordLog& log = node.log();
  const bool by_keys = kind == RefusalKind::kOutOfMemory && log.leading() &&
                       (log.last().lsn > log.commit().lsn || log.record_open());
  if (!by_keys && !has_uncommitted_users(node) && !has_uncommitted_options(node))
    return std::nullopt;
  return last_record_gate(node);
}

Gate last_record_gate(Node& node) {
  return {.lsn = node.log().last().lsn, .deadline_us = node.gates().deadline_us()};
}

Gate confirmed_leader_gate(Node& node) {
  Gate gate = last_record_gate(node);
  if (const int64_t now_us = node.clock().monotonic_us(); may_be_deposed(node, now_us))
    gate.read_us = node.cluster_interface().quorum().confirm_leadership(now_us);
  return gate;
}

Position position_shown(Node& node) {
  const RecordLog& log = node.log();
  const Lsn dependency = node.keys().basis().dependency;
  if (!log.leading()) return log.applied();
  if (dependency <= log.commit().lsn) return log.commit();
  const auto term = node.cluster_interface().quorum().term_at(dependency);
  return {term.value_or(log.last().term), dependency};  // not proposed yet
}

}  // namespace kvorum::server
