// SYNC, PSYNC and REPLCONF as Redis and Valkey say them, and the switch that their FAILOVER makes.
#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "base/text.h"
#include "server/cluster/core/cluster_of.h"
#include "server/engine/arguments.h"
#include "server/engine/dispatch/refusals.h"
#include "server/engine/log/log_fence.h"
#include "server/engine/options/cluster_options.h"
#include "server/engine/persistence/persistence.h"
#include "server/engine/replies/waiting_sessions.h"
#include "server/engine/session/session_kind.h"
#include "server/migration/commands/handlers.h"
#include "server/migration/core/migration.h"
#include "server/migration/feed/feed_id.h"
#include "server/regions/core/regions.h"
#include "storage/log/wal.h"

namespace kvorum::server {

namespace {

void note_option(std::string_view name, std::string_view value, ReplconfOptions& options) {
  if (is_word(name, "listening-port")) {
    options.port = base::parse_integer<uint16_t>(value).value_or(0);
  } else if (is_word(name, "ip-address")) {
    // It stands between commas in INFO.
    if (join_address(value, "1") && value.find(',') == std::string_view::npos) options.host = value;
  } else if (is_word(name, "capa")) {
    options.takes_end_mark |= is_word(value, "eof");
  } else if (is_word(name, "version")) {  // only Valkey says it
    const bool old = base::parse_integer<int>(value.substr(0, value.find('.'))).value_or(0) < 9;
    options.reader = old ? storage::RdbReaderKind::kOldValkey : storage::RdbReaderKind::kValkey;
  } else if (is_word(name, "rdb-only")) {
    options.only_copy = value == "1";
  } else if (is_word(name, "rdb-filter-only")) {
    options.contents = value.empty() ? CopyContents::kNothing : CopyContents::kFunctions;
  }
}

// The error if this node cannot feed a replica; empty: it can.
std::string refusal_to_feed(Node& node) {
  if (node.migration_status().source == SourcePhase::kLoading) return std::string(kLoadsSource);
  if (node.region_status().active && !regions_of(node).refusals().of_all_keys().empty()) {
    return std::string(regions_of(node).refusals().of_all_keys());
  }
  if (cluster_of(node).keyspace_check().reads_refused()) return std::string(kDataIsRepaired);
  return {};
}

// False, after the reply, if this node cannot feed the session.
bool may_feed(CommandContext& context) {
  if (context.session.is_replica) return false;  // as Redis: the command is ignored
  const std::string refusal = refusal_to_feed(context.node);
  return refusal.empty() || fail_with(context, refusal);
}

// A replica deletes its data for a copy. Why it may be the only one to have that; empty: it is not.
std::string_view why_replica_keeps_its_data(Node& node, std::string_view id, int64_t offset) {
  if (is_predecessors_feed_id(node, id)) {
    return "this node has lost the data that the replica got from it. To overwrite the replica all "
           "the same, send it REPLICAOF NO ONE first";
  }
  if (id == "?" || offset <= 0) return {};
  const std::optional<SourceState>& state = migration_of(node).source().state();
  if (node.migration_status().follows_source() && state->id == id && offset > state->offset) {
    return "the replica has writes of the source that this cluster lacks";
  }
  if (!node.log().leading() && cluster_of(node).replica().doubtful()) {
    return "this node may have lost records, and has not caught up yet";
  }
  if (!is_own_feed_id(node, id) && node.keyspace().keys_of_clients() == 0 &&
      !node.keyspace().has_functions()) {
    return "this cluster is empty, and the replica has another history. To overwrite the replica "
           "all the same, write a key here first";
  }
  return {};
}

// After this error Redis asks again with PSYNC. After most others it asks for a copy with SYNC.
std::string ask_again_later(std::string_view why) { return base::concat("NOMASTERLINK ", why); }

// Following has ended where this server is, so it lacks only the records since.
bool ended_at(const std::optional<SourceState>& state, std::string_view id, int64_t offset) {
  return state.has_value() && state->phase == SourcePhase::kNone && state->id == id &&
         state->offset == offset && id != "?";
}

// How the old server comes to follow this cluster.
enum class OldSource : uint8_t {
  kSwitches,      // by FAILOVER, and this cluster still follows it
  kSwitchesLate,  // by FAILOVER, after following has ended
  kResumes,       // by REPLICAOF, after following has ended
};

// The error for an old server whose switch would lose data; empty: none. REQUIRES: no probe.
std::string refusal_to_switch(Node& node) {
  const std::string why = migration_of(node).source().switch_check().obstacle();
  if (why.empty()) return {};
  node.host().log(LogLevel::kWarning, base::concat("the switch is refused: ", why));
  return base::concat("ERR the switch is refused: ", why);
}

// `after`: the last record that the old server has. It gets +CONTINUE when that is committed.
// An error or a lost answer leaves a server that sent FAILOVER a master. So following ends only
// when it has spoken as a replica, and once following has ended it waits instead of being refused.
void feed_old_source(CommandContext& context, int64_t offset, storage::Lsn after, OldSource how) {
  Node& node = context.node;
  auto blocked = std::make_unique<Blocked>();
  blocked->unblockable = false;
  blocked->try_finish = [&node, offset, after, how,
                         fence = LogFence(node.log())](Session& session) {
    const bool switches = how == OldSource::kSwitches;
    Source& source = migration_of(node).source();
    const auto refuse = [&](std::string_view error) {
      session.writer().error(how == OldSource::kResumes ? ask_again_later(error) : error);
      return true;
    };
    if (!fence.nothing_undone() || (switches && !node.log().leading())) {
      return refuse("TRYAGAIN The leader has changed.");
    }
    if (const std::string error = refusal_to_feed(node); !error.empty()) {
      return how != OldSource::kSwitchesLate && refuse(error);
    }
    if (newest_settled(node.log()).position.lsn < after) return false;
    if (switches && node.migration_status().follows_source()) {
      if (source.switch_check().probe() != nullptr) return false;
      if (const std::string error = refusal_to_switch(node); !error.empty()) return refuse(error);
    }
    OutsideReplica& replica = migration_of(node).replicas().add(session);
    replica.go_on_with(std::make_shared<Feed>(node.tasks(), new_feed_id(node), after, offset));
    if (switches) replica.confirm([&source, offset] { source.became_replica(offset); });
    return true;
  };
  node.waits().block(context.session, std::move(blocked));
}

void switch_over(CommandContext& context, std::string_view id, int64_t offset) {
  Node& node = context.node;
  if (!node.migration_status().follows_source()) {
    return context.reply.error("ERR PSYNC FAILOVER can't be sent to a master.");
  }
  if (!node.tasks().may_write({.despite_pause = true})) {
    return context.reply.error("ERR this node is not the leader, or cannot write its log now");
  }
  const SourceState& state = *migration_of(node).source().state();
  if (state.phase != SourcePhase::kFollowing || state.id != id || state.offset != offset) {
    return context.reply.error(
        base::concat("ERR this cluster does not have all writes of that server: its replication id "
                     "and offset are ",
                     state.id, " ", state.offset));
  }
  migration_of(node).source().switch_check().ask(state.address);
  feed_old_source(context, offset, node.log().last().lsn, OldSource::kSwitches);
}

// redis-cli --rdb makes a backup this way. No stream of later writes makes up for an old copy.
void send_current_copy(CommandContext& context, bool uses_psync) {
  Node& node = context.node;
  const auto try_begin = [&node, uses_psync,
                          asked_us = node.host().monotonic_us()](Session& session) {
    const absl::StatusOr<bool> current = node.persistence().has_writes_until(asked_us);
    if (current.ok() && !*current) return false;
    const std::string refusal =
        current.ok() ? refusal_to_feed(node)
                     : base::concat("ERR no copy can be made: ", current.status().message());
    if (refusal.empty()) {
      migration_of(node).replicas().add(session).begin_with_copy(uses_psync);
    } else {
      session.writer().error(refusal);
    }
    return true;
  };
  if (try_begin(context.session)) return;
  auto blocked = std::make_unique<Blocked>();
  blocked->unblockable = false;
  blocked->try_finish = try_begin;
  blocked->on_timeout = [](Session&) {};
  node.waits().block(context.session, std::move(blocked));
}

}  // namespace

void note_replconf(CommandContext& context) {
  const resp::Arguments arguments = context.arguments;
  if (!is_client(context.session) || context.session.proxy.client != nullptr) return;
  OutsideReplicas& replicas = migration_of(context.node).replicas();
  if (OutsideReplica* const replica = replicas.find(context.session)) {
    if (arguments.size() < 3 || !is_word(arguments[1], "ack")) return;
    return replica->acknowledged(base::parse_integer<int64_t>(arguments[2]).value_or(0));
  }
  if (!context.session.authenticated || arguments.size() % 2 == 0) return;
  for (size_t i = 1; i < arguments.size(); i += 2) {
    note_option(arguments[i], arguments[i + 1], replicas.options_of(context.session));
    if (is_word(arguments[i], "capa") && arguments[i + 1] == own_cluster_mark(context.node)) {
      replicas.options_of(context.session).of_own_cluster = true;
    }
  }
}

// SYNC
void sync_command(CommandContext& context) {
  if (!may_feed(context)) return;
  context.session.feed_command = &context.command;
  send_current_copy(context, /*uses_psync=*/false);
}

// PSYNC replicationid offset [FAILOVER]
void psync_command(CommandContext& context) {
  Migration& migration = migration_of(context.node);
  const std::string_view id = context.arguments[1];
  int64_t next = 0;
  if (!read_integer(context, context.arguments[2], next) || context.session.is_replica) return;
  context.session.feed_command = &context.command;
  if (migration.replicas().options_of(context.session).of_own_cluster) {
    return context.reply.error(base::concat("ERR ", kSourceIsMember));
  }
  const int64_t offset = std::max<int64_t>(next, 0) - 1;
  const bool fails_over = context.arguments.size() > 3 && is_word(context.arguments[3], "FAILOVER");
  const std::optional<SourceState>& state = migration.source().state();
  const std::string_view harm =
      fails_over ? "" : why_replica_keeps_its_data(context.node, id, offset);
  if (!harm.empty() && context.node.migration_status().source != SourcePhase::kLoading) {
    return context.reply.error(ask_again_later(harm));
  }
  if (ended_at(state, id, offset) &&
      state->ended_at.next() >= context.node.log().wal().oldest_lsn()) {
    return feed_old_source(context, offset, state->ended_at,
                           fails_over ? OldSource::kSwitchesLate : OldSource::kResumes);
  }
  if (fails_over && !ended_at(state, id, offset)) return switch_over(context, id, offset);
  if (!may_feed(context)) return;
  if (migration.replicas().options_of(context.session).only_copy) {
    return send_current_copy(context, /*uses_psync=*/true);
  }
  std::shared_ptr<Feed> feed = migration.replicas().take_feed(id, offset);
  if (feed == nullptr && id != "?") ++context.node.statistics().failed_partial_syncs;
  OutsideReplica& replica = migration.replicas().add(context.session);
  feed != nullptr ? replica.go_on_with(std::move(feed))
                  : replica.begin_with_copy(/*uses_psync=*/true);
}

}  // namespace kvorum::server
