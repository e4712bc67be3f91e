#include "server/regions/commands/figures.h"

#include "base/text.h"
#include "server/regions/core/regions.h"
#include "server/regions/merge/conflict_list.h"
#include "server/regions/state/stored_state.h"

namespace kvorum::server {

using storage::RegionStage;

namespace {

std::vector<int> databases_homed_at(const storage::RegionTable& table, storage::RegionId home) {
  std::vector<int> databases;
  for (int database = 0; database < storage::kLowDatabases; ++database) {
    if (table.homes[static_cast<size_t>(database)] == home) databases.push_back(database);
  }
  return databases;
}

std::string_view name_of_stage(RegionStage stage) {
  if (stage == RegionStage::kRemoved) return "removed";
  if (stage == RegionStage::kRolledBack) return "rolled-back";
  return stage == RegionStage::kMember ? "member" : "joining";
}

void add_link_figures(RegionLeader& leader, storage::RegionId region, OtherRegionFigures& figures) {
  const Ledger& ledger = leader.ledger();
  const Link* const link = leader.links().find(region);
  figures.link = link != nullptr ? "up" : ledger.was_heard(region) ? "relayed" : "down";
  figures.silent_ms = ledger.silent_us(region) / 1000;
  figures.lag_ms = ledger.lag_ms(leader.vector_of(region));
  figures.clock_ahead_ms = leader.time().ahead_ms(region);
  if (link == nullptr) return;
  figures.sent_bytes = link->sender().sent_bytes();
  figures.received_bytes = link->queue().received_bytes();
}

void add_leader_figures(RegionLeader& leader, RegionFigures& figures) {
  if (leader.ledger().is_member()) figures.backlog_room_bytes = leader.room().room_bytes();
  figures.backlog_room_s = leader.room().room_seconds();
  figures.history_bytes = leader.merger().memory_bytes();
  figures.records_received = leader.intake().records();
  figures.checked_keys = leader.links().key_checks().checked;
  figures.differing_keys = leader.links().key_checks().differing;
}

}  // namespace

bool waits_to_be_region(Node& node) {
  return node.has_regions() && !node.region_status().active &&
         !regions_of(node).refusal_without_table({}).empty();
}

std::optional<RegionFigures> region_figures(Node& node) {
  if (!node.region_status().active) return std::nullopt;
  Regions& regions = regions_of(node);
  const storage::RegionTable& table = *regions.table();
  const storage::Keyspace& keyspace = node.keyspace();
  const storage::RegionProgress progress = stored_progress(keyspace);
  RegionLeader* const leader = regions.leader();
  RegionFigures figures;
  figures.state = regions.restored() ? "restored" : name_of_stage(table.stage);
  figures.name = node.options().values().region_name;
  if (table.stage != RegionStage::kCopying) {
    figures.name = table.name_of(table.self);
    figures.id = table.self.value();
    figures.primary = table.name_of(table.primary());
    figures.homes = databases_homed_at(table, table.self);
    figures.shared = databases_homed_at(table, storage::kNoRegion);
  }
  for (const storage::Region& region : table.regions) {
    if (region.gone || region.id == table.self) continue;
    OtherRegionFigures& other = figures.others.emplace_back();
    other.name = region.name;
    other.id = region.id.value();
    const bool has_written = progress.has_joined(region.id);
    other.state = region.removed ? "removed" : has_written ? "member" : "joining";
    other.homes = databases_homed_at(table, region.id);
    other.link = "unknown";
    if (leader != nullptr) add_link_figures(*leader, region.id, other);
  }
  figures.backlog_bytes = backlog_bytes(node.tasks());
  figures.merging = progress.shown != progress.logged;
  figures.bases =
      keyspace.size(storage::kFirstBaseTable) + keyspace.size(storage::kFirstBaseTable + 1);
  figures.conflicts = conflict_count(keyspace);
  if (leader != nullptr) add_leader_figures(*leader, figures);
  figures.alarms = regions.alarms().current();
  for (const LeaderConnections::Trouble& trouble : regions.connections().troubles()) {
    figures.alarms.push_back(base::concat("no link over ", trouble.address, ": ", trouble.reason));
  }
  return figures;
}

}  // namespace kvorum::server
