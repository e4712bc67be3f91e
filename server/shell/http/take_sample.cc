#include "server/shell/http/take_sample.h"

#include <algorithm>
#include <string>

#include "server/archive/handlers.h"
#include "server/cluster/commands/follower_view.h"
#include "server/cluster/core/cluster_of.h"
#include "server/engine/keys/request_id_usage.h"
#include "server/engine/node.h"
#include "server/engine/options/version.h"
#include "server/engine/persistence/persistence.h"
#include "server/engine/replies/waiting_sessions.h"
#include "server/engine/search/index_figures.h"
#include "server/engine/search/index_upkeep.h"
#include "server/engine/session/session_kind.h"
#include "server/engine/stats/error_codes.h"
#include "server/shell/http/node_health.h"
#include "server/shell/http/node_watch.h"
#include "server/shell/http/sample_region.h"
#include "server/shell/http/sample_shards.h"
#include "server/shell/logging/log_counts.h"

namespace kvorum::server {

namespace {

template <class Integer>
double from_us(Integer us) {
  return static_cast<double>(us) / 1e6;
}

std::vector<MemberSample> sampled_members(Node& node) {
  const Cluster& cluster = cluster_of(node);
  std::vector<MemberSample> members;
  // The membership that a removed node knows is out of date.
  if (!cluster.started() || cluster.removed()) return members;
  const std::vector<FollowerView> followers = followers_of(node);
  for (const replication::Member& member : cluster.membership().members) {
    MemberSample& each = members.emplace_back();
    each.id = member.id.value();
    each.address = member.address;
    each.role = member.id == cluster.leader() ? "leader" : member.voter ? "voter" : "learner";
    each.witness = cluster.is_witness(member.id);
    each.connected =
        member.id == cluster.identity().node || cluster.ready_link(member.id) != nullptr;
    for (const FollowerView& follower : followers) {
      if (follower.id != member.id) continue;
      each.connected = each.connected && follower.connected;
      each.needs_snapshot = follower.state != "online";
      // A follower that has not answered this leader yet has no time to count from.
      const bool answered = cluster.replica().progress().at(member.id).acked_sent_us > 0;
      if (!answered) continue;
      each.lag = {follower.lag_records, follower.lag_bytes, from_us(follower.lag_ms * 1000)};
    }
  }
  return members;
}

void sample_members(Sample& out) {
  for (const MemberSample& member : out.members) {
    const std::string id = std::to_string(member.id);
    out.add("kvorum_member_info", 1, "A member, as this node knows it.",
            {{"member", id}, {"address", member.address}, {"role", std::string(member.role)}});
    out.add("kvorum_member_connected", member.connected, "1 if this node reaches the member.",
            {{"member", id}});
    out.add("kvorum_member_witness", member.witness, "1 if the member is a witness.",
            {{"member", id}});
    if (!member.lag.has_value()) continue;
    out.add("kvorum_member_lag_records", member.lag->records,
            "Records of the leader that the follower does not have on disk.", {{"member", id}});
    out.add("kvorum_member_lag_bytes", member.lag->bytes, "The size of the records it lacks.",
            {{"member", id}});
    out.add("kvorum_member_lag_seconds", member.lag->seconds,
            "While it lacks records: the age of the newest message that it has confirmed.",
            {{"member", id}});
  }
}

void sample_cluster(Node& node, const NodeWatch& watch, Sample& out) {
  const Cluster& cluster = cluster_of(node);
  out.add("kvorum_node_id", node.options().values().id, "This node's id.");
  for (const char* role :
       {"starting", "leader", "follower", "candidate", "learner", "removed", "caretaker"}) {
    out.add("kvorum_role", out.role == role, "1 for this node's role.", {{"role", role}});
  }
  out.add("kvorum_witness", node.is_witness(), "1 if this node is a witness.");
  out.add("kvorum_leader_id", cluster.leader().value(), "The leader's id; 0: none is known.");
  out.add("kvorum_leader_changes_total", watch.leader_changes(),
          "Elections whose winner this node has known, after its first leader.");
  out.add("kvorum_newest_version", node.host().newest_version(),
          "The newest format version that this build knows.");
  if (!cluster.started()) return;
  out.add("kvorum_term", cluster.term().value(), "The term; it grows with each election.");
  out.add("kvorum_cluster_version", cluster.version(), "The cluster's format version.");
  out.add("kvorum_voters", cluster.voters(), "Members that vote.");
  out.add("kvorum_write_quorum_voters", cluster.membership().write_quorum.needed(cluster.voters()),
          "Voters that must have a write before it is acknowledged.");
  if (cluster.leads()) {
    out.add("kvorum_reachable_voters", cluster.replica().reachable_voters(),
            "Voters that the leader hears, itself included.");
  }
  if (const std::optional<int64_t> stale_us = staleness_us(node)) {
    out.add("kvorum_staleness_seconds", from_us(*stale_us),
            "This node has applied all writes that were committed so long ago.");
  }
  out.add("kvorum_clock_offset_seconds",
          from_us(cluster.replica().clock_ahead_us(cluster.identity().node)),
          "How far this node's clock is ahead of the cluster's time.");
  const RecordLog& log = node.log();
  out.add("kvorum_last_lsn", log.last().lsn.value(), "The newest record in this node's log.");
  out.add("kvorum_commit_lsn", log.commit().lsn.value(), "The newest committed record.");
  out.add("kvorum_applied_lsn", log.applied().lsn.value(), "The newest record in the keyspace.");
  out.add("kvorum_uncommitted_bytes", log.uncommitted_bytes(),
          "Memory of records that wait for their commit.");
  out.add("kvorum_undone_records_total", log.undone_records(),
          "Records undone after a full disk or lost leadership.");
  out.add("kvorum_orphaned_records_total", log.orphaned_records(),
          "Records that another leader's have replaced.");
}

void sample_commands(const Statistics& statistics, Sample& out) {
  for (const auto& [command, figures] : statistics.commands) {
    // Messages from peers are counted as REPLCONF; they would drown the clients' commands.
    if (figures.calls + figures.rejected_calls == 0 || command->name == "replconf") continue;
    out.commands.push_back({command->name, figures.calls, figures.failed_calls,
                            figures.rejected_calls,
                            Durations{figures.latency, figures.microseconds}});
  }
  out.add("kvorum_commands_processed_total", statistics.commands_processed,
          "Commands of this node's clients, wherever they ran.");
  out.add("kvorum_commands_forwarded_total", statistics.commands_forwarded,
          "Commands of this node's clients that the leader ran.");
  out.add("kvorum_error_replies_total", statistics.error_replies, "Replies that were errors.");
  const auto add_errors = [&](const std::string& code, uint64_t count) {
    out.add("kvorum_errors_total", count, "Error replies by the server's own codes, or other.",
            {{"code", code}});
  };
  // The metrics need no login, so no label may have a client's text.
  uint64_t others = statistics.error_replies;
  for (const auto& [code, count] : statistics.errors) {
    if (!is_own_error_code(code)) continue;
    add_errors(code, count);
    others -= count;
  }
  if (others != 0) add_errors("other", others);
}

// One series for each reason, also while it is 0: otherwise rate() would miss the first denial.
void sample_access(const Statistics& statistics, Sample& out) {
  const auto denied = [&](const char* reason, uint64_t count) {
    out.add("kvorum_access_denied_total", count, "Logins and commands that were denied.",
            {{"reason", reason}});
  };
  denied("auth", statistics.denied_authentication);
  denied("command", statistics.denied_commands);
  denied("key", statistics.denied_keys);
  denied("channel", statistics.denied_channels);
}

void sample_tls(const TlsFigures& tls, Sample& out) {
  const auto expiry = [&](const char* name, const CertificateFigures& certificate) {
    if (certificate.expires_at_s == 0) return;
    out.add("kvorum_tls_certificate_expiry_timestamp_seconds", certificate.expires_at_s,
            "When the certificate expires.", {{"certificate", name}});
  };
  expiry("server", tls.server);
  expiry("client", tls.client);
  expiry("ca", tls.authority);
}

void sample_clients(Node& node, const ProcessFigures& process, Sample& out) {
  size_t clients = 0, blocked = 0, subscribed = 0;
  for (const auto& [id, session] : node.sessions()) {
    if (is_client(*session)) ++clients;
    if (node.waits().counts_as_blocked(*session)) ++blocked;
    if (session->subscriptions.any()) ++subscribed;
  }
  const Statistics& statistics = node.statistics();
  const auto maxclients = static_cast<uint64_t>(node.options().values().maxclients);
  out.add("kvorum_connected_clients", clients, "Connections of clients.");
  out.add("kvorum_blocked_clients", blocked, "Clients that wait in a blocking command.");
  out.add("kvorum_subscribed_clients", subscribed, "Clients with subscriptions.");
  out.add("kvorum_max_clients", std::min(maxclients, process.client_room),
          "maxclients, or what the limit of open files allows.");
  out.add("kvorum_connections_received_total", statistics.connections_received,
          "Connections that were accepted.");
  out.add("kvorum_connections_rejected_total", statistics.connections_rejected,
          "Connections that were refused.");
  const auto closed = [&](const char* limit, uint64_t count) {
    out.add("kvorum_clients_closed_total", count, "Clients that were closed at a limit.",
            {{"limit", limit}});
  };
  closed("input", statistics.query_limit_disconnections);
  closed("output", statistics.output_limit_disconnections);
  closed("memory", statistics.evicted_clients);
  out.add("kvorum_pubsub_messages_lost_total", statistics.messages_lost,
          "Messages that another node's subscribers may have missed.");
  const NetworkBytes network = node.host().network_bytes();
  out.add("kvorum_network_received_bytes_total", network.input, "Bytes from clients and peers.");
  out.add("kvorum_network_sent_bytes_total", network.output, "Bytes to clients and peers.");
}

void sample_keyspace(Node& node, Sample& out) {
  const storage::Keyspace& keyspace = node.keyspace();
  for (const int database : keyspace.databases()) {
    if (database != 0 && keyspace.size(database) == 0) continue;
    const MetricLabels labels = {{"db", std::to_string(database)}};
    out.add("kvorum_keys", node.keys().changes().visible_keys(database), "Keys in the database.",
            labels);
    out.add("kvorum_expiring_keys", keyspace.expires(database), "Keys with an expiry.", labels);
  }
  const Statistics& statistics = node.statistics();
  const Options& options = node.options().values();
  out.add("kvorum_keyspace_hits_total", statistics.keyspace_hits, "Reads that found their key.");
  out.add("kvorum_keyspace_misses_total", statistics.keyspace_misses, "Reads that found no key.");
  out.add("kvorum_expired_keys_total", statistics.expired_keys, "Keys that have expired.");
  out.add("kvorum_evicted_keys_total", statistics.evicted_keys, "Keys evicted as leader.");
  out.add("kvorum_memory_data_bytes", node.used_bytes(), "Memory that counts for maxmemory.");
  out.add("kvorum_memory_max_bytes", options.maxmemory, "maxmemory; 0: no limit.");
  out.add("kvorum_eviction_enabled", options.maxmemory_policy != "noeviction",
          "1 if maxmemory-policy evicts keys.");
  out.add("kvorum_request_id_bytes", request_id_bytes(keyspace), "Memory of request ids.");
  out.add("kvorum_request_id_refusals_total", statistics.request_id_refusals,
          "Request ids that were refused for lack of memory.");
}

// Sums only: an index's name is a client's text, which no label may have.
void sample_search(Node& node, Sample& out) {
  const IndexFigures figures = index_figures(node.index_upkeep().indexes());
  const auto indexes = [&](const char* state, size_t count) {
    out.add("kvorum_search_indexes", count, "Search indexes by their state at this node.",
            {{"state", state}});
  };
  indexes("ready", figures.indexes - figures.building - figures.given_up);
  indexes("building", figures.building);
  indexes("given_up", figures.given_up);
  out.add("kvorum_search_memory_bytes", figures.bytes, "Memory of all search indexes.");
  out.add("kvorum_search_keys", figures.keys, "Keys, once for each of their indexes.");
  out.add("kvorum_search_failed_keys", figures.failed_keys,
          "Keys with a value that does not fit its field of an index.");
  out.add("kvorum_search_keys_to_index", figures.keys_to_index,
          "Keys whose values an index has yet to read.");
  out.add("kvorum_search_vectors_to_link", figures.vectors_to_link,
          "Keys whose vectors an HNSW graph still lacks.");
}

void sample_disk(Node& node, Sample& out) {
  const PersistenceFigures disk = node.persistence().figures();
  out.fsync_policy = disk.fsync_policy;
  if (disk.loading.loading) {
    out.add("kvorum_loading_ratio",
            static_cast<double>(disk.loading.loaded_bytes) /
                static_cast<double>(std::max<uint64_t>(disk.loading.total_bytes, 1)),
            "How much of the data directory is loaded.");
  }
  if (!node.loaded()) return;
  // What stands for the free space of a file system that does not tell it.
  if (disk.disk_free_bytes < uint64_t{1} << 60) {
    out.add("kvorum_disk_free_bytes", disk.disk_free_bytes, "Free space for the data directory.");
    out.add("kvorum_wal_room_bytes", disk.wal_room_bytes, "How much of it the log may use.");
  }
  out.add("kvorum_wal_size_bytes", disk.wal_current_bytes, "The size of the log.");
  out.add("kvorum_wal_pending_bytes", disk.wal_pending_bytes, "Records not yet written.");
  out.add("kvorum_snapshots_total", disk.snapshots_taken, "Snapshots that were written.");
  out.add("kvorum_snapshot_in_progress", disk.snapshot_in_progress, "1 while one is written.");
  out.add("kvorum_snapshot_size_bytes", disk.snapshot_last_bytes, "The newest snapshot's size.");
  out.add("kvorum_snapshot_timestamp_seconds", disk.snapshot_last_save_s,
          "When the newest snapshot was taken; without one, when the node started.");
  if (disk.snapshot_last_seconds >= 0) {
    out.add("kvorum_snapshot_duration_seconds", disk.snapshot_last_seconds,
            "How long the last snapshot took.");
  }
  out.add("kvorum_backups_total", disk.backup.taken, "Backups that were written.");
  out.add("kvorum_backup_failed", !disk.backup.last_ok, "1 if the last BACKUP has failed.");
  out.add("kvorum_save_failed", !disk.save.last_ok, "1 if the last dump or snapshot has failed.");
  if (disk.backup.taken > 0) {
    out.add("kvorum_backup_timestamp_seconds", disk.backup.last_unix_s,
            "When the newest backup was finished.");
    out.add("kvorum_backup_size_bytes", disk.backup.last_bytes, "The newest backup's size.");
  }
}

void sample_archive(Node& node, Sample& out) {
  const std::optional<ArchiveFigures> archive = archive_figures(node);
  if (!archive.has_value()) return;
  out.add("kvorum_archive_objects_total", archive->counts.objects, "Objects that were uploaded.");
  out.add("kvorum_archive_bytes_total", archive->counts.bytes, "Their size.");
  out.add("kvorum_archive_failures_total", archive->counts.failures, "Failed uses of the store.");
  if (!archive->leads) return;
  out.add("kvorum_archive_lag_seconds", from_us(1000 * archive->lag_ms),
          "For how long the oldest write that the archive lacks has waited.");
  if (!archive->age_ms.has_value()) return;
  out.add("kvorum_archive_age_seconds", from_us(1000 * *archive->age_ms),
          "The age of the newest archived write.");
}

void sample_failures(Node& node, const FailureWatch::Findings& found, Sample& out) {
  out.add("kvorum_wal_current_write_seconds", from_us(found.write_us),
          "For how long the log's current write and sync have been running.");
  out.add("kvorum_wal_delayed_fsyncs_total", node.statistics().delayed_syncs,
          "Writes of the log that have taken two seconds or more.");
  out.add("kvorum_replica_lag_seconds", from_us(found.replica_lag_us),
          "The age of the oldest record that a replica outside the cluster lacks.");
  out.add("kvorum_consumer_lag_seconds", from_us(found.consumer_lag_us),
          "The age of the oldest record that a consumer of CHANGES has not read.");
  if (const std::optional<bool> up = source_link_is_up(node); up.has_value()) {
    out.add("kvorum_source_link_up", *up, "1 while the source's copy or commands arrive.");
  }
  if (!found.memory.has_value()) return;
  out.add("kvorum_cgroup_memory_used_bytes", found.memory->used_bytes,
          "Memory of the cgroup, without the kernel's caches.");
  out.add("kvorum_cgroup_memory_limit_bytes", found.memory->limit_bytes, "The cgroup's limit.");
}

void sample_process(Node& node, const ProcessFigures& process, Sample& out) {
  out.add("kvorum_build_info", 1, "The release and the cluster's id.",
          {{"version", std::string(out.version)},
           {"commit", out.commit},
           {"cluster_id", out.cluster_id}});
  out.add("kvorum_memory_used_bytes",
          process.allocated_bytes != 0 ? process.allocated_bytes : node.used_bytes(),
          "All allocated memory.");
  out.add("kvorum_loop_cpu_seconds_total",
          process.cpu_user_loop_seconds + process.cpu_system_loop_seconds,
          "Processor time of the thread that runs commands.");
  const auto logged = [&](const char* level, uint64_t count) {
    out.add("kvorum_log_lines_total", count, "Lines of the log; alarms are errors too.",
            {{"level", level}});
  };
  logged("warning", log_counts.warnings);
  logged("error", log_counts.errors);
  logged("alarm", log_counts.alarms);
  out.add("kvorum_log_lines_dropped_total", process.log_lines_dropped,
          "Lines of the log that could not be written in time.");
  out.add("process_cpu_seconds_total", process.cpu_user_seconds + process.cpu_system_seconds,
          "Processor time of all threads.");
  out.add("process_resident_memory_bytes", process.resident_bytes, "Resident memory.");
  // Computed once: queries take each change of it for a restart.
  static const int64_t kStartedMs = out.unix_ms - (out.taken_us - node.started_us()) / 1000;
  out.add("process_start_time_seconds", from_us(kStartedMs * 1000), "When the node started.");
}

}  // namespace

Sample take_sample(Node& node, const NodeWatch& watch, const FailureWatch::Findings& found) {
  const ProcessFigures process = node.host().process_figures();
  Sample out;
  out.taken_us = node.host().monotonic_us();
  out.unix_ms = node.host().wall_us() / 1000;
  out.cluster_id = node.options().values().cluster_id;
  out.data_dir = node.options().values().data_dir;
  out.version = kVersion;
  out.commit = process.commit;
  out.metrics_port = node.options().values().metrics_port;
  out.role = cluster_of(node).role_text();
  out.not_ready = why_not_ready(node, found);
  out.commits = watch.commits();
  out.fsyncs = watch.fsyncs();
  out.members = sampled_members(node);
  out.alarms = alarms_of(node, process.tls, watch, found, out.members);
  for (const AlarmSample& alarm : out.alarms) {
    out.add("kvorum_alarm", alarm.raised, "1 while the alarm is raised.",
            {{"alarm", std::string(alarm.name)}});
  }
  sample_cluster(node, watch, out);
  sample_members(out);
  if (node.loaded()) out.region = region_figures(node);
  if (out.region.has_value()) sample_region(*out.region, cluster_of(node).leads(), out);
  if (node.loaded() && node.shard_status().has_map)
    sample_shards(out.deployment.emplace(deployment_overview(node)), out);
  sample_commands(node.statistics(), out);
  sample_access(node.statistics(), out);
  sample_tls(process.tls, out);
  sample_clients(node, process, out);
  if (node.loaded()) sample_keyspace(node, out);
  if (node.loaded()) sample_search(node, out);
  sample_disk(node, out);
  sample_archive(node, out);
  sample_failures(node, found, out);
  sample_process(node, process, out);
  return out;
}

}  // namespace kvorum::server
