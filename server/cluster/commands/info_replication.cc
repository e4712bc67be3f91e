// INFO's sections about the cluster: replication, as Redis shows it, and quorum, our own.
#include "server/cluster/commands/info_replication.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_format.h"
#include "base/text.h"
#include "server/cluster/commands/follower_view.h"
#include "server/cluster/core/cluster_of.h"
#include "server/engine/node.h"
#include "server/engine/persistence/persistence.h"
#include "server/engine/shared_options.h"
#include "storage/keyspace/tombstones.h"

namespace kvorum::server {
namespace {

using storage::NodeId;

int64_t seconds_since(const Node& node, int64_t then_us) {
  return then_us == 0 ? -1
                      : std::max<int64_t>(0, node.clock().monotonic_us() - then_us) / 1'000'000;
}

void write_sync(Node& node, InfoLines& lines) {
  const SnapshotTransfer::Progress sync = cluster_of(node).snapshots().received();
  const uint64_t left = sync.total_bytes - std::min(sync.total_bytes, sync.done_bytes);
  const double percent = sync.total_bytes == 0 ? 0
                                               : 100 * static_cast<double>(sync.done_bytes) /
                                                     static_cast<double>(sync.total_bytes);
  lines.add("master_sync_total_bytes", sync.total_bytes);
  lines.add("master_sync_read_bytes", sync.done_bytes);
  lines.add("master_sync_left_bytes", left);
  lines.add_real("master_sync_perc", percent, 2);
  lines.add("master_sync_last_io_seconds_ago", seconds_since(node, sync.last_io_us));
}

void write_leader_link(Node& node, InfoLines& lines) {
  const Cluster& cluster = cluster_of(node);
  const HostAndPort leader = address_of(cluster.leader_address());
  // In an outage the node refuses commands, even if it hears a leader that it cannot reach.
  const bool up = cluster.leader() != NodeId{0} && !cluster.outage();
  const bool syncing = cluster.snapshots().receiving();
  lines.add("master_host", std::string_view(leader.host));
  lines.add("master_port", leader.port);
  lines.add("master_link_status", up ? "up" : "down");
  lines.add("master_last_io_seconds_ago",
            up ? seconds_since(node, cluster.leader_watch().leader_heard_us()) : int64_t{-1});
  lines.add("master_sync_in_progress", syncing ? 1 : 0);
  lines.add("slave_read_repl_offset", node.log().last().lsn.value());
  lines.add("slave_repl_offset", node.log().applied().lsn.value());
  if (syncing) write_sync(node, lines);
  if (!up) {
    lines.add(
        "master_link_down_since_seconds",
        std::max<int64_t>(0, seconds_since(node, cluster.leader_watch().unreachable_since_us())));
  }
  // No Sentinel is to promote a node that has lost its data, or whose cluster follows a source.
  const bool promotable =
      cluster.started() && node.role().holds_data && !node.migration_status().follows_source();
  lines.add("slave_priority", promotable ? node.options().values().replica_priority : 0);
  lines.add("slave_read_only", node.options().values().follower_writes == "readonly" ? 1 : 0);
  lines.add("replica_announced", node.options().values().replica_announced ? 1 : 0);
}

void write_recent(Node& node, InfoLines& lines) {
  const Cluster& cluster = cluster_of(node);
  const bool kept = cluster.started() && cluster.membership().members.size() > 1;
  const RecentRecords& recent = node.log().recent();
  lines.add("repl_backlog_active", kept ? 1 : 0);
  lines.add("repl_backlog_size", kept ? recent.bytes() : 0);
  lines.add("repl_backlog_first_byte_offset", kept ? recent.base().lsn.next().value() : 0);
  lines.add("repl_backlog_histlen",
            kept ? recent.last().lsn.value() - recent.base().lsn.value() : 0);
}

std::string digest_text(storage::Digest digest) { return absl::StrFormat("%016x", digest); }

void write_followers(Node& node, InfoLines& lines) {
  const auto& reports = cluster_of(node).keyspace_check().digests().reports();
  for (const FollowerView& follower : followers_of(node)) {
    const auto report = reports.find(follower.id);
    const bool reported = report != reports.end();
    lines.add(
        base::concat("follower", follower.id.value()),
        std::string_view(base::concat(
            "address=", follower.full_address,
            ",state=", follower.connected ? follower.state : std::string_view("lost"),
            ",durable_lsn=", follower.durable_lsn.value(), ",lag_records=", follower.lag_records,
            ",lag_bytes=", follower.lag_bytes, ",lag_ms=", follower.lag_ms,
            ",last_digest=", reported ? digest_text(report->second.digest) : std::string("none"),
            ",digest_lsn=", reported ? report->second.lsn.value() : 0)));
  }
}

// What an operator must know before trusting a failover.
bool survives_failover(Node& node, size_t needed) {
  return needed >= cluster_of(node).voters() / 2 + 1 &&
         node.persistence().fsync_policy() == storage::FsyncPolicy::kAlways;
}

void write_version(Node& node, InfoLines& lines) {
  Cluster& cluster = cluster_of(node);
  const uint32_t newest = node.host().newest_version();
  const std::string held_back_by =
      cluster.version() >= newest ? "" : cluster.versions().held_back_by(newest);
  lines.add("cluster_version", cluster.version());
  lines.add("newest_version", newest);  // that this build knows
  lines.add("version_held_back_by", held_back_by.empty() ? "none" : std::string_view(held_back_by));
}

void write_declared_members(Node& node, InfoLines& lines) {
  if (!node.options().values().members_follow_peers) return;
  const DeclaredMembers& declared = cluster_of(node).declared_members();
  lines.add("members_equal_peers", declared.members_equal_list() ? "yes" : "no");
  if (!declared.waits_for().empty())
    lines.add("members_wait_reason", std::string_view(declared.waits_for()));
}

void write_membership(Node& node, InfoLines& lines) {
  const Cluster& cluster = cluster_of(node);
  const replication::WriteQuorum quorum = cluster.membership().write_quorum;
  const size_t needed = quorum.needed(cluster.voters());
  lines.add("node_role", cluster.role_text());  // "role" is Redis' word above
  lines.add("leader_id", cluster.leader().value());
  lines.add("term", cluster.term().value());
  if (cluster.removed()) return;  // the membership that it knows is out of date
  write_version(node, lines);
  lines.add("voters", cluster.voters());
  std::string witnesses;
  for (const NodeId id : cluster.replica().witnesses())
    witnesses += base::concat(witnesses.empty() ? "" : ",", id.value());
  lines.add("witnesses", witnesses.empty() ? "none" : std::string_view(witnesses));
  if (cluster.leads()) lines.add("reachable_voters", cluster.replica().reachable_voters());
  write_declared_members(node, lines);
  lines.add("write_quorum", std::string_view(quorum.text()));
  lines.add("write_quorum_voters", needed);
  lines.add("acknowledged_writes_survive_failover", survives_failover(node, needed) ? "yes" : "no");
  lines.add("doubtful", cluster.replica().doubtful() ? "yes" : "no");
  lines.add("clock_ahead_ms", cluster.replica().clock_ahead_us(cluster.identity().node) / 1000);
}

// What deposed leaders had to drop, and what became of it.
void write_divergence(Node& node, InfoLines& lines) {
  if (!cluster_of(node).started() || !cluster_of(node).merges()) {
    lines.add("divergence", "save");
    return;
  }
  const storage::Tombstones* tombstones = node.keyspace().tombstones();
  lines.add("divergence", "merge");
  lines.add("orphan_files_to_offer", cluster_of(node).orphan_offer().files_left());
  lines.add("merged_records", cluster_of(node).orphan_merge().merged_records());
  lines.add("tombstones", tombstones == nullptr ? 0 : tombstones->size());
  lines.add("tombstone_bytes", tombstones == nullptr ? 0 : tombstones->memory_bytes());
}

}  // namespace

void write_role(Node& node, InfoLines& lines) {
  const bool follower = node.appears_as_replica();
  lines.add("role", node.is_witness() ? "witness" : follower ? "slave" : "master");
  if (follower || node.is_witness()) write_leader_link(node, lines);
}

void write_replicas(Node& node, std::span<const FollowerView> replicas, InfoLines& lines) {
  std::vector<FollowerView> followers = connected_followers(node);
  followers.insert(followers.end(), replicas.begin(), replicas.end());
  lines.add("connected_slaves", followers.size());
  for (size_t i = 0; i < followers.size(); ++i) {
    const FollowerView& each = followers[i];
    lines.add(base::concat("slave", i),
              std::string_view(base::concat(
                  "ip=", each.address.host, ",port=", each.address.port, ",state=", each.state,
                  ",offset=", each.durable_lsn.value(), ",lag=", each.silent_us / 1'000'000)));
  }
  lines.add("master_failover_state", cluster_of(node).succession().state());
  lines.add("master_replid", node.replication_id());
  lines.add("master_replid2", std::string_view(std::string(40, '0')));
  lines.add("master_repl_offset", node.log().commit().lsn.value());
  lines.add("second_repl_offset", -1);
  write_recent(node, lines);
}

void write_quorum_section(Node& node, InfoLines& lines) {
  lines.add("node_id", node.options().values().id);
  if (cluster_of(node).started()) write_membership(node, lines);
  lines.add("commit_lsn", node.log().commit().lsn.value());
  lines.add("applied_lsn", node.log().applied().lsn.value());
  lines.add("last_lsn", node.log().last().lsn.value());
  lines.add("uncommitted_bytes", node.log().uncommitted_bytes());
  lines.add("undone_records", node.log().undone_records());
  lines.add("orphaned_records", node.log().orphaned_records());
  write_divergence(node, lines);
  const std::string options = node.shared_options().names();
  lines.add("cluster_options", options.empty() ? "none" : std::string_view(options));
  const auto& reports = cluster_of(node).keyspace_check().digests().reports();
  const auto own = reports.find(NodeId{static_cast<uint16_t>(node.options().values().id)});
  if (!node.is_witness())
    lines.add("digest", std::string_view(digest_text(node.keyspace().digest())));
  if (own != reports.end()) {
    lines.add("last_digest", std::string_view(digest_text(own->second.digest)));
    lines.add("digest_lsn", own->second.lsn.value());
  }
  write_followers(node, lines);
}

}  // namespace kvorum::server
