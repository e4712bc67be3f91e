// SYNC, PSYNC and REPLCONF as Redis and Valkey say them, and the switch that their FAILOVER makes.
#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "base/text.h"
#include "server/cluster/core/cluster_of.h"
#include "server/engine/arguments.h"
#include "server/engine/options/cluster_options.h"
#include "server/engine/refusals.h"
#include "server/engine/session/session_kind.h"
#include "server/migration/commands/handlers.h"
#include "server/migration/core/migration.h"
#include "server/regions/core/regions.h"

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

// False, after the reply, if this node cannot feed the session.
bool may_feed(CommandContext& context) {
  Node& node = context.node;
  if (context.session.is_replica) return false;  // as Redis: the command is ignored
  if (node.migration_status().source == SourcePhase::kLoading)
    return fail_with(context, kLoadsSource);
  if (node.region_status().active && !regions_of(node).refusals().of_all_keys().empty()) {
    return fail_with(context, regions_of(node).refusals().of_all_keys());
  }
  if (cluster_of(node).keyspace_check().reads_refused()) {
    return fail_with(context, kDataIsRepaired);
  }
  const bool only_copy = migration_of(node).replicas().options_of(context.session).only_copy;
  return only_copy || node.cluster_status().version >= storage::kMigrationVersion ||
         fail_with(context, needs_version(node, "ERR a replica", storage::kMigrationVersion));
}

// Following has ended where this server is, so it lacks only the records since.
bool ended_at(const std::optional<SourceState>& state, std::string_view id, int64_t offset) {
  return state.has_value() && state->phase == SourcePhase::kNone && state->id == id &&
         state->offset == offset && id != "?";
}

// `after`: the last record that the old server has. It gets +CONTINUE when that is committed.
// `switches`: this cluster still follows it. An error or a lost answer leaves the old server a
// master, so following ends only when it has spoken as a replica.
void feed_old_source(CommandContext& context, int64_t offset, storage::Lsn after, bool switches) {
  Node& node = context.node;
  auto blocked = std::make_unique<Blocked>();
  blocked->unblockable = false;
  blocked->try_finish = [&node, offset, after, switches,
                         undone = node.log().undone_records()](Session& session) {
    if (node.log().undone_records() != undone || (switches && !node.log().leading())) {
      session.writer().error("TRYAGAIN The leader has changed.");
      return true;
    }
    if (newest_settled(node.log()).position.lsn < after) return false;
    OutsideReplica& replica = migration_of(node).replicas().add(session);
    replica.go_on_with(std::make_shared<Feed>(node, new_feed_id(node), after, offset));
    if (switches) {
      replica.confirm([&node, offset] { migration_of(node).source().became_replica(offset); });
    }
    return true;
  };
  node.waits().block(context.session, std::move(blocked));
}

void switch_over(CommandContext& context, std::string_view id, int64_t offset) {
  Node& node = context.node;
  if (!node.migration_status().follows_source()) {
    return context.reply.error("ERR PSYNC FAILOVER can't be sent to a master.");
  }
  if (!node.may_make_records()) {
    return context.reply.error("ERR this node is not the leader, or cannot write its log now");
  }
  const SourceState& state = *migration_of(node).source().state();
  if (state.phase != SourcePhase::kFollowing || state.id != id || state.offset != offset) {
    return context.reply.error(
        base::concat("ERR this cluster does not have all of that server: it is at ", state.id, " ",
                     state.offset));
  }
  feed_old_source(context, offset, node.log().last().lsn, /*switches=*/true);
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
  }
}

// SYNC
void sync_command(CommandContext& context) {
  if (!may_feed(context)) return;
  migration_of(context.node).replicas().add(context.session).begin_with_copy(/*uses_psync=*/false);
}

// PSYNC replicationid offset [FAILOVER]
void psync_command(CommandContext& context) {
  Migration& migration = migration_of(context.node);
  const std::string_view id = context.arguments[1];
  int64_t next = 0;
  if (!read_integer(context, context.arguments[2], next) || context.session.is_replica) return;
  const int64_t offset = std::max<int64_t>(next, 0) - 1;
  const bool fails_over = context.arguments.size() > 3 && is_word(context.arguments[3], "FAILOVER");
  const std::optional<SourceState>& state = migration.source().state();
  if (ended_at(state, id, offset) &&
      state->ended_at.next() >= context.node.log().wal().oldest_lsn()) {
    return feed_old_source(context, offset, state->ended_at, /*switches=*/false);
  }
  if (fails_over && !ended_at(state, id, offset)) return switch_over(context, id, offset);
  if (!may_feed(context)) return;
  std::shared_ptr<Feed> feed = migration.replicas().take_feed(id, offset);
  OutsideReplica& replica = migration.replicas().add(context.session);
  feed != nullptr ? replica.go_on_with(std::move(feed))
                  : replica.begin_with_copy(/*uses_psync=*/true);
}

}  // namespace kvorum::server
