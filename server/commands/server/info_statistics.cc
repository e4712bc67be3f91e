// INFO's sections about what was done: stats, commands, errors, keyspace.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_format.h"
#include "base/text.h"
#include "server/commands/server/info_sections.h"
#include "server/engine/command/command.h"
#include "server/engine/host/host.h"
#include "server/engine/keys/defragmenter.h"
#include "server/engine/keys/eviction.h"
#include "server/engine/keys/request_id_usage.h"
#include "server/engine/node.h"
#include "server/engine/replies/pubsub.h"
#include "server/engine/replies/tracking.h"

namespace kvorum::server {
namespace {

using CommandFigures = std::pair<const Command*, const CommandStatistics*>;

// Those that were called or refused, by name.
std::vector<CommandFigures> sorted_commands(Node& node) {
  std::vector<CommandFigures> rows;
  for (const auto& [command, figures] : node.statistics().commands) {
    if (figures.calls + figures.rejected_calls + figures.failed_calls == 0) continue;
    rows.emplace_back(command, &figures);
  }
  std::sort(rows.begin(), rows.end(), [](const CommandFigures& a, const CommandFigures& b) {
    return a.first->name < b.first->name;
  });
  return rows;
}

double kilobytes(const RateMeter& meter) { return meter.per_second() / 1024; }

// Estimates how many of the keys with an expiry are due, but not yet removed.
double stale_percent(const storage::Keyspace& keyspace, int64_t due_ms) {
  constexpr uint64_t kSample = 128, kSpread = 0x9e3779b97f4a7c15;
  double stale = 0, all = 0;
  for (const int database : keyspace.databases()) {
    const auto keys = static_cast<double>(keyspace.expires(database));
    all += keys;
    if (keys == 0 || !keyspace.next_to_expire(database)->expires_by(due_ms)) continue;
    int expiring = 0, due = 0;
    for (uint64_t i = 0; i < kSample; ++i) {
      const storage::Entry& entry = *keyspace.random_entry(database, i * kSpread);
      if (entry.expiry_ms() != 0) ++expiring;
      if (entry.expires_by(due_ms)) ++due;
    }
    if (expiring != 0) stale += keys * due / expiring;
  }
  return all == 0 ? 0 : 100 * stale / all;
}

void write_network_statistics(const Statistics& statistics, NetworkBytes network,
                              InfoLines& lines) {
  lines.add("total_net_input_bytes", network.input - statistics.input_bytes_at_reset);
  lines.add("total_net_output_bytes", network.output - statistics.output_bytes_at_reset);
  lines.add("total_net_repl_input_bytes", statistics.replication_input_bytes);
  lines.add("total_net_repl_output_bytes", statistics.replication_output_bytes);
  lines.add_real("instantaneous_input_kbps", kilobytes(statistics.input_rate), 2);
  lines.add_real("instantaneous_output_kbps", kilobytes(statistics.output_rate), 2);
  lines.add_real("instantaneous_input_repl_kbps", kilobytes(statistics.replication_input_rate), 2);
  lines.add_real("instantaneous_output_repl_kbps", kilobytes(statistics.replication_output_rate),
                 2);
}

void write_loop_statistics(const Statistics& statistics, InfoLines& lines) {
  const double turns = statistics.turns_rate.per_second();
  lines.add("eventloop_cycles", statistics.loop_turns);
  lines.add("eventloop_duration_sum", statistics.loop_us);
  lines.add("eventloop_duration_cmd_sum", statistics.commands_us);
  lines.add("instantaneous_eventloop_cycles_per_sec", static_cast<int64_t>(turns));
  lines.add("instantaneous_eventloop_duration_usec",
            turns == 0 ? 0 : static_cast<int64_t>(statistics.loop_us_rate.per_second() / turns));
}

// Redis has none of these.
void write_own_statistics(Node& node, InfoLines& lines) {
  const Statistics& statistics = node.statistics();
  lines.add("protocol_errors", statistics.protocol_errors);
  lines.add("denied_authentications", statistics.denied_authentication);
  lines.add("client_output_limit_disconnections", statistics.output_limit_disconnections);
  lines.add("log_lines_dropped", node.host().process_figures().log_lines_dropped);
  lines.add("commands_forwarded", statistics.commands_forwarded);
  lines.add("replies_from_log", statistics.replies_from_log);
  lines.add("commands_for_other_nodes", statistics.commands_for_other_nodes);
  lines.add("usec_for_other_nodes", statistics.microseconds_for_other_nodes);
  lines.add("pubsub_messages_lost", statistics.messages_lost);
  lines.add("rollbacks", statistics.rollbacks);
  lines.add("request_ids", request_id_count(node.keyspace()));
  lines.add("request_id_bytes", request_id_bytes(node.keyspace()));
  lines.add("request_id_hits", statistics.request_id_hits);
  lines.add("request_id_refusals", statistics.request_id_refusals);
}

void write_io_thread_statistics(const IoThreadFigures& figures, InfoLines& lines) {
  lines.add("io_threaded_reads_processed", figures.reads);
  lines.add("io_threaded_writes_processed", figures.writes);
  // The commands' thread frees, accepts and polls for itself.
  lines.add("io_threaded_freed_objects", 0);
  lines.add("io_threaded_accept_processed", 0);
  lines.add("io_threaded_poll_processed", 0);
  lines.add("io_threaded_total_prefetch_batches", figures.prefetch_batches);
  lines.add("io_threaded_total_prefetch_entries", figures.prefetched_keys);
}

void write_defrag_statistics(Node& node, InfoLines& lines) {
  const Statistics& statistics = node.statistics();
  const int64_t running_us = node.defragmenter().running_us();
  lines.add("active_defrag_hits", statistics.defrag_hits);
  lines.add("active_defrag_misses", statistics.defrag_misses);
  lines.add("active_defrag_key_hits", statistics.defrag_key_hits);
  lines.add("active_defrag_key_misses", statistics.defrag_key_misses);
  lines.add("total_active_defrag_time", (statistics.defrag_us + running_us) / 1000);
  lines.add("current_active_defrag_time", running_us / 1000);
}

}  // namespace

void write_stats_section(Node& node, InfoLines& lines) {
  const Statistics& statistics = node.statistics();
  lines.add("total_connections_received", statistics.connections_received);
  lines.add("total_commands_processed", statistics.commands_processed);
  lines.add("instantaneous_ops_per_sec",
            static_cast<int64_t>(statistics.commands_rate.per_second()));
  write_network_statistics(statistics, node.host().network_bytes(), lines);
  lines.add("rejected_connections", statistics.connections_rejected);
  lines.add("sync_full", statistics.full_syncs);
  lines.add("sync_partial_ok", statistics.partial_syncs);
  lines.add("sync_partial_err", statistics.failed_partial_syncs);
  lines.add("expired_keys", statistics.expired_keys);
  lines.add("expired_subkeys", statistics.expired_fields);
  lines.add("expired_fields", statistics.expired_fields);
  lines.add_real("expired_stale_perc", stale_percent(node.keyspace(), node.clock().due_ms()), 2);
  lines.add("expired_time_cap_reached_count", statistics.unfinished_expiry_cycles);
  lines.add("expire_cycle_cpu_milliseconds", statistics.active_expiry_us / 1000);
  lines.add("evicted_keys", statistics.evicted_keys);
  lines.add("evicted_clients", statistics.evicted_clients);
  lines.add("evicted_scripts", statistics.evicted_scripts);
  lines.add("total_eviction_exceeded_time", statistics.maxmemory_exceeded_us / 1000);
  lines.add("current_eviction_exceeded_time", node.eviction().exceeded_us() / 1000);
  write_defrag_statistics(node, lines);
  lines.add("keyspace_hits", statistics.keyspace_hits);
  lines.add("keyspace_misses", statistics.keyspace_misses);
  lines.add("pubsub_channels", node.pubsub().channel_count());
  lines.add("pubsub_patterns", node.pubsub().pattern_count());
  lines.add("pubsubshard_channels", node.pubsub().shard_channel_count());
  lines.add("latest_fork_usec", 0);
  lines.add("total_forks", 0);
  lines.add("migrate_cached_sockets", 0);
  lines.add("slave_expires_tracked_keys", 0);
  lines.add("tracking_total_keys", node.tracking().table().keys());
  lines.add("tracking_total_items", node.tracking().table().items());
  lines.add("tracking_total_prefixes", node.tracking().prefixes());
  lines.add("unexpected_error_replies", 0);
  lines.add("total_error_replies", statistics.error_replies);
  lines.add("dump_payload_sanitizations", statistics.checked_dump_payloads);
  lines.add("total_reads_processed", statistics.reads_processed);
  lines.add("total_writes_processed", statistics.writes_processed);
  write_io_thread_statistics(node.host().io_thread_figures(), lines);
  lines.add("client_query_buffer_limit_disconnections", statistics.query_limit_disconnections);
  lines.add("client_output_buffer_limit_disconnections", statistics.output_limit_disconnections);
  write_loop_statistics(statistics, lines);
  lines.add("acl_access_denied_auth", statistics.denied_authentication);
  // The one user may do everything.
  lines.add("acl_access_denied_cmd", statistics.denied_commands);
  lines.add("acl_access_denied_key", statistics.denied_keys);
  lines.add("acl_access_denied_channel", statistics.denied_channels);
  write_own_statistics(node, lines);
}

void write_commandstats_section(Node& node, InfoLines& lines) {
  for (const auto& [command, figures] : sorted_commands(node)) {
    const double mean = figures->calls == 0 ? 0
                                            : static_cast<double>(figures->microseconds) /
                                                  static_cast<double>(figures->calls);
    lines.add(
        base::concat("cmdstat_", command->name),
        std::string_view(absl::StrFormat(
            "calls=%d,usec=%d,usec_per_call=%.2f,rejected_calls=%d,failed_calls=%d", figures->calls,
            figures->microseconds, mean, figures->rejected_calls, figures->failed_calls)));
  }
}

void write_errorstats_section(Node& node, InfoLines& lines) {
  const auto& errors = node.statistics().errors;
  std::vector<std::pair<std::string_view, uint64_t>> rows(errors.begin(), errors.end());
  std::sort(rows.begin(), rows.end());
  for (const auto& [code, count] : rows) {
    // A script chooses its own code. As in Redis, it must not break the syntax of INFO.
    std::string name = base::concat("errorstat_", code);
    std::ranges::replace_if(
        name, [](char c) { return c == ':' || c == '#' || c == '\n'; }, '_');
    lines.add(name, std::string_view(base::concat("count=", count)));
  }
}

void write_latencystats_section(Node& node, InfoLines& lines) {
  for (const auto& [command, figures] : sorted_commands(node)) {
    const LatencyHistogram& latency = figures->latency;
    if (latency.total() == 0) continue;
    lines.add(base::concat("latency_percentiles_usec_", command->name),
              std::string_view(absl::StrFormat("p50=%.3f,p99=%.3f,p99.9=%.3f",
                                               static_cast<double>(latency.percentile_us(50)),
                                               static_cast<double>(latency.percentile_us(99)),
                                               static_cast<double>(latency.percentile_us(99.9)))));
  }
}

void write_keyspace_section(Node& node, InfoLines& lines) {
  const storage::Keyspace& keyspace = node.keyspace();
  for (const int database : keyspace.databases()) {
    const size_t keys = node.keys().changes().visible_keys(database);
    if (keys == 0) continue;
    lines.add(base::concat("db", database),
              std::string_view(base::concat(
                  "keys=", keys, ",expires=", std::min(keys, keyspace.expires(database)),
                  ",avg_ttl=", keyspace.average_ttl_ms(database, node.clock().now_ms()),
                  ",subexpiry=", keyspace.hashes_with_expiring_fields(database))));
  }
}

}  // namespace kvorum::server
