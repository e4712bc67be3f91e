// ROLE and INFO replication: the cluster's own parts, with the source and the replicas.
#include <algorithm>

#include "server/cluster/commands/follower_view.h"
#include "server/cluster/commands/handlers.h"
#include "server/cluster/commands/info_replication.h"
#include "server/engine/stats/info_lines.h"
#include "server/migration/commands/handlers.h"
#include "server/migration/core/migration.h"
#include "server/migration/source/search_obstacles.h"

namespace kvorum::server {

namespace {

// To tools that watch a replica, the leader is one.
bool leads_behind_source(Node& node) {
  return node.log().leading() && node.migration_status().follows_source();
}

SourceLink::Figures figures_of_source(Source& source) {
  if (source.link() != nullptr) return source.link()->figures();
  return {.received_offset = source.state()->offset, .committed_offset = source.state()->offset};
}

void write_source_link(Source& source, InfoLines& lines) {
  const HostAndPort address = address_of(source.state()->address);
  const SourceLink::Figures figures = figures_of_source(source);
  lines.add("role", "slave");
  lines.add("master_host", std::string_view(address.host));
  lines.add("master_port", address.port);
  lines.add("master_link_status", figures.follows ? "up" : "down");
  lines.add("master_last_io_seconds_ago", figures.follows ? figures.silent_us / 1'000'000 : -1);
  lines.add("master_sync_in_progress", figures.copies ? 1 : 0);
  lines.add("slave_read_repl_offset", figures.received_offset);
  lines.add("slave_repl_offset", figures.committed_offset);
  if (figures.copies) {
    lines.add("master_sync_total_bytes", figures.copy_bytes);
    lines.add("master_sync_read_bytes", figures.copy_received_bytes);
  }
  lines.add("slave_priority", 0);  // no Sentinel is to choose it
  lines.add("slave_read_only", 1);
  lines.add("replica_announced", 1);
}

void write_source(Node& node, Source& source, InfoLines& lines) {
  const MigrationStatus& status = node.migration_status();
  const char* const phase = status.source == SourcePhase::kLoading ? "loading" : "following";
  lines.add("source_phase", status.follows_source() ? phase : "none");
  if (status.follows_source()) {
    lines.add("source_address", std::string_view(source.state()->address));
    lines.add("source_replid", std::string_view(source.state()->id));
    lines.add("source_offset", source.state()->offset);
    if (const std::string obstacles = describe_search_obstacles(node.keyspace());
        !obstacles.empty())
      lines.add("source_search_obstacles", std::string_view(obstacles));
  } else if (source.state().has_value()) {
    lines.add("source_ended_replid", std::string_view(source.state()->id));
    lines.add("source_ended_offset", source.state()->offset);
  }
  if (leads_behind_source(node)) {
    const SwitchCheck& check = source.switch_check();
    lines.add("source_skipped_keys", source.skipped_keys().size());
    lines.add("source_sentinels", check.sentinels());
    if (const auto ahead_ms = check.clock_ahead_ms())
      lines.add("source_clock_behind_ms", *ahead_ms);
    if (const std::string why = check.obstacle();
        !why.empty() && figures_of_source(source).follows) {
      lines.add("source_switch_obstacle", std::string_view(why));
    }
  }
  if (!source.trouble().empty()) lines.add("source_trouble", std::string_view(source.trouble()));
}

}  // namespace

void write_replication_section(Node& node, InfoLines& lines) {
  Migration& migration = migration_of(node);
  leads_behind_source(node) ? write_source_link(migration.source(), lines)
                            : write_role(node, lines);
  write_replicas(node, migration.replicas().views(), lines);
  write_source(node, migration.source(), lines);
}

// ROLE
void role_command(CommandContext& context) {
  Migration& migration = migration_of(context.node);
  if (!leads_behind_source(context.node)) return reply_role(context, migration.replicas().views());
  const HostAndPort address = address_of(migration.source().state()->address);
  const SourceLink::Figures figures = figures_of_source(migration.source());
  context.reply.array(5);
  context.reply.bulk("slave");
  context.reply.bulk(address.host);
  context.reply.integer(address.port);
  context.reply.bulk(figures.follows ? "connected" : figures.copies ? "sync" : "connect");
  context.reply.integer(figures.committed_offset);
}

}  // namespace kvorum::server
