#include "server/shell/http/node_health.h"

#include <algorithm>
#include <cstdlib>

#include "server/archive/handlers.h"
#include "server/cluster/core/cluster_of.h"
#include "server/engine/access/access.h"
#include "server/engine/keys/eviction.h"
#include "server/engine/log/disk_writer.h"
#include "server/engine/node.h"
#include "server/engine/options/cluster_options.h"
#include "server/engine/persistence/persistence.h"
#include "server/engine/persistence/shut_down.h"
#include "server/engine/search/index_upkeep.h"
#include "server/migration/core/migration.h"
#include "server/regions/commands/figures.h"
#include "server/shards/commands/handlers.h"
#include "server/shards/commands/overview.h"
#include "server/shards/core/shards.h"
#include "server/shell/http/node_watch.h"

namespace kvorum::server {

namespace {

// It asks the leader once per heartbeat, and asks again after an election timeout.
bool has_caught_up(Node& node) {
  constexpr int64_t kLeastLimitUs = 2'000'000;
  const int64_t limit_us = std::max(kLeastLimitUs, 2 * cluster_of(node).election_timeout_us());
  const std::optional<int64_t> stale_us = staleness_us(node);
  return stale_us.has_value() && *stale_us < limit_us;
}

bool waits_for_vote(const Cluster& cluster) {
  const replication::Member* self = cluster.membership().find(cluster.identity().node);
  return !cluster.replica().is_voter() && (self == nullptr || !self->stays_learner);
}

bool knows_wrong_clock(const Cluster& cluster) {
  const int64_t limit_us = int64_t{1000} * cluster.membership().max_clock_drift_ms;
  const auto& members = cluster.membership().members;
  return limit_us != 0 && std::any_of(members.begin(), members.end(), [&](const auto& member) {
           return std::abs(cluster.replica().clock_ahead_us(member.id)) > limit_us;
         });
}

bool lacks_write_quorum(const Cluster& cluster) {
  return cluster.leads() && cluster.replica().reachable_voters() <
                                cluster.membership().write_quorum.needed(cluster.voters());
}

// A node can lead while most members are learners whose addresses belong to another cluster. A load
// balancer must not send clients to both clusters.
bool most_members_are_foreign(const Cluster& cluster) {
  const auto& members = cluster.membership().members;
  const auto foreign = std::ranges::count_if(members, [&](const replication::Member& member) {
    const auto link = cluster.links().find(member.id);
    return link != cluster.links().end() && link->second->met_other_incarnation();
  });
  return foreign > std::ssize(members) / 2;
}

// In these states commands on keys are refused.
std::string_view why_region_is_not_ready(Node& node) {
  const std::optional<RegionFigures> region =
      node.region_status().active ? region_figures(node) : std::nullopt;
  if (!region.has_value() && waits_to_be_region(node)) return "it is not a region yet";
  if (!region.has_value() || region->state == "member") return {};
  if (region->state == "joining") return "its region is joining";
  if (region->state == "removed") return "its region was removed";
  if (region->state == "restored") return "its region was restored from a backup";
  return "its region has lost records";
}

// A member stays in service until a node that its list names has a vote, and can take its clients.
bool is_unwanted(const Options& options, const Cluster& cluster) {
  if (options.peers.empty() || lists_itself(options) || cluster.removed()) return false;
  if (!cluster.started() || cluster.membership().find(cluster.identity().node) == nullptr)
    return true;
  return std::ranges::any_of(cluster.membership().voters(), [&](storage::NodeId voter) {
    return lists_node(options, voter.value()) && cluster.ready_link(voter) != nullptr;
  });
}

std::string_view why_state_is_not_ready(Node& node) {
  const Cluster& cluster = cluster_of(node);
  if (node.shut_down().in_progress()) return "stopping";
  if (is_unwanted(node.options().values(), cluster)) return "it is not among its peers";
  if (!node.loaded()) return cluster.forming() ? "the cluster is forming" : "loading";
  if (cluster.removed()) return "no longer a member";
  if (!node.cluster_status().serves()) return "its format version is not raised yet: see its log";
  if (most_members_are_foreign(cluster)) return "most of its peers belong to another cluster";
  if (!node.access().users().known()) return "loading";
  if (const std::string_view why = why_region_is_not_ready(node); !why.empty()) return why;
  if (!shards_of(node).state().key_refusal().empty()) {
    return node.shard_status().has_map ? "its shard is stopped" : "it is not a shard yet";
  }
  // The only voter still serves reads, and there is no other node to send clients to.
  if (node.log().disk().full()) return cluster.leads_alone() ? "" : "the disk is full";
  if (!cluster.leads() && cluster.ready_link(cluster.leader()) == nullptr) return "no leader";
  if (cluster.snapshots().receiving()) return "receiving a snapshot";
  if (!node.access().logins().knows_cluster_login()) return "catching up with the leader";
  if (cluster.keyspace_differs()) return "its keyspace differs from the majority's";
  if (cluster_of(node).file_edits().memory().too_small() && !cluster.leads_alone()) {
    return "its memory-limit is too small for the data";
  }
  if (cluster.leads()) return cluster.replica().settled() ? "" : "taking over as leader";
  if (!has_caught_up(node) || cluster.replica().doubtful()) return "catching up with the leader";
  if (waits_for_vote(cluster)) return "not yet a voter";
  return {};
}

// A first connection that is still being made is no failure.
bool has_lost_source(Node& node) {
  return !source_link_is_up(node).value_or(true) && !migration_of(node).source().trouble().empty();
}

}  // namespace

std::string_view why_not_ready(Node& node, const FailureWatch::Findings& found) {
  if (const std::string_view why = why_state_is_not_ready(node); !why.empty()) return why;
  if (node.index_upkeep().delays_readiness()) return "building search indexes";
  return found.sync_hung ? "the disk hangs" : "";
}

std::optional<bool> source_link_is_up(Node& node) {
  if (!node.loaded() || !node.log().leading() || !node.migration_status().follows_source()) {
    return std::nullopt;
  }
  const SourceLink* const link = migration_of(node).source().link();
  if (link == nullptr || !link->trouble().empty()) return false;
  const SourceLink::Figures figures = link->figures();
  return figures.follows || figures.copies;
}

std::optional<int64_t> staleness_us(Node& node) {
  const int64_t current_us = cluster_of(node).read_index().current_us();
  if (current_us <= 0) return std::nullopt;
  return std::max<int64_t>(0, node.clock().monotonic_us() - current_us);
}

std::vector<AlarmSample> alarms_of(Node& node, const TlsFigures& tls, const NodeWatch& watch,
                                   const FailureWatch::Findings& found,
                                   const std::vector<MemberSample>& members) {
  const Cluster& cluster = cluster_of(node);
  const PersistenceFigures disk = node.persistence().figures();
  const std::optional<ArchiveFigures> archive = archive_figures(node);
  const bool member = node.loaded() && !cluster.removed();
  const bool all_connected = std::all_of(members.begin(), members.end(),
                                         [](const MemberSample& each) { return each.connected; });
  return {
      {"no_leader", "There is no leader, and no election is about to end.",
       member && cluster.outage()},
      {"cannot_elect", "Too few voters have their data: restore the whole cluster.",
       !cluster.why_cannot_elect().empty()},
      {"no_write_quorum", "Too few voters can be reached: writes are refused.",
       member && lacks_write_quorum(cluster)},
      {"member_lost", "A member cannot be reached from this node.", !all_connected},
      {"witness_majority", "Most voters are witnesses: an answered write may be on no data node.",
       member && cluster.witnesses().are_majority()},
      {"removed", "This node is no longer a member.", cluster.removed()},
      {"doubtful", "This node may have lost records that it had acknowledged.",
       member && cluster.replica().doubtful()},
      {"keyspace_differs", "This node's keyspace differs from the majority's.",
       cluster.keyspace_differs()},
      {"wrong_clock", "A member's clock is further off than max-clock-drift-ms.",
       member && knows_wrong_clock(cluster)},
      {"disk_full", "The disk is full: this node cannot write its log.", !disk.wal_last_write_ok},
      {"disk_low", "The disk is nearly full: writes wait for a snapshot.", disk.wal_waits},
      {"snapshot_failed", "The last snapshot has failed.", !disk.snapshot_last_ok},
      {"backup_failed", "The last backup or dump has failed.",
       !disk.backup.last_ok || !disk.save.last_ok},
      {"archive_lags", "The archive is behind, or its store fails: see INFO archive.",
       archive.has_value() && archive->alarm},
      {"sync_hung", "A write or sync of the log hangs.", found.sync_hung},
      {"source_lost", "The source is not being followed: source_trouble in INFO says why.",
       has_lost_source(node)},
      {"replica_lags", "A replica outside the cluster is behind.", found.replica_lags},
      {"consumer_lags", "A consumer of CHANGES is behind.", found.consumer_lags},
      {"memory_low", "Memory is near the cgroup's limit: the kernel may kill this node.",
       found.memory_low},
      {"out_of_memory", "Memory is above maxmemory and no key can be evicted: writes are refused.",
       member && node.options().values().maxmemory != 0 && node.eviction().out_of_memory()},
      {"index_given_up", "A search index does not fit into this node's memory-limit.",
       node.index_upkeep().gave_up_for_memory()},
      {"settings_differ", "This node's files differ from the users or options in force.",
       member && std::ranges::any_of(cluster_of(node).file_edits().differences(),
                                     &SettingDifference::alarm)},
      {"shards_differ",
       "Another shard has other users, functions, options or indexes: see SHARD LIST.",
       member && count_differing_shards(node) > 0},
      {"bad_certificate",
       "The TLS files cannot be loaded, or this node's authorities refuse its certificate.",
       tls.reload_failed || tls.untrusted},
      {"alarm_logged", "The log has a line that begins with ALARM, from the last five minutes.",
       watch.alarm_logged()},
  };
}

}  // namespace kvorum::server
