// REGION CREATE, HOME, SHARE, REMOVE, LEAVE and JOIN: they change the state of regions, at the
// leader.
#include <algorithm>
#include <memory>

#include "server/cluster/core/cluster_of.h"
#include "server/engine/arguments.h"
#include "server/engine/host/next_start.h"
#include "server/links/plain_links.h"
#include "server/regions/commands/handlers.h"
#include "server/regions/commands/no_region.h"
#include "storage/keyspace/indexes_key.h"
#include "storage/keyspace/table.h"
#include "storage/regions/table_change.h"

namespace kvorum::server {

using storage::Region;
using storage::RegionTable;

namespace {

// The databases that the argument names, if this region is their home; 0 after an error. ALL are
// those among the first `count` that are not shared.
uint32_t read_own_databases(CommandContext& context, const RegionTable& table, int count) {
  int first = 0;
  if (!is_word(context.arguments[2], "ALL")) {
    if (!read_database(context, context.arguments[2], first)) return 0;
    count = first + 1;
  }
  uint32_t databases = 0;
  for (int database = first; database < count; ++database) {
    if (!table.is_shared(database)) databases |= 1U << database;
  }
  Regions& regions = regions_of(context.node);
  // If this data directory is an old copy, the database's home may have moved since.
  const std::string refusal = regions.leader()->links().directory_unverified()
                                  ? kDirectoryUnverified.text()
                                  : std::string(regions.refusals().of_writing(databases));
  if (!refusal.empty()) {
    context.reply.error(refusal);
    return 0;
  }
  if (databases == 0)
    context.reply.error("ERR that is shared already, and sharing cannot be undone");
  return databases;
}

// Null after an error.
const Region* read_region(CommandContext& context, const RegionTable& table,
                          std::string_view name) {
  const Region* const region = table.find(name);
  if (region == nullptr) context.reply.error("ERR no region has this name: see REGION LIST");
  return region;
}

// Empty if it can be shared.
std::string_view unsharable_contents(const storage::Keyspace& keyspace, int database) {
  if (keyspace.hashes_with_expiring_fields(database) > 0) return "hash fields that expire";
  for (size_t number = 0; number < storage::kValueTypeCount; ++number) {
    const auto type = static_cast<storage::ValueType>(number);
    if (!type_row(type).sharable && keyspace.has_type(database, type)) return type_row(type).plural;
  }
  return {};
}

}  // namespace

std::unique_ptr<RegionInterface> make_regions(Node& node) {
  return std::make_unique<Regions>(node);
}

void note_region_join_set(Node& node) {
  if (!node.has_regions()) return;
  regions_of(node).note_join_option_set();
}

void region_link_command(CommandContext& context) {
  if (!context.node.has_regions()) {
    return context.reply.error("ERR this node has no regions");
  }
  regions_of(context.node).connections().handle(context);
}

// REGION CREATE
void region_create_command(CommandContext& context) {
  Regions& regions = regions_of(context.node);
  const Options& options = context.node.options().values();
  if (regions.table() != nullptr)
    return context.reply.error("ERR this cluster is a region already");
  if (!storage::is_region_name(options.region_name) || options.region_secret.empty()) {
    return context.reply.error("ERR a region needs the options region-name and region-secret");
  }
  if (context.node.migration_status().follows_source()) {
    return context.reply.error("ERR this cluster follows a source: end that by REPLICAOF NO ONE");
  }
  if (context.node.shard_status().has_map)
    return context.reply.error("ERR a shard cannot be a region");
  if (context.node.cluster_status().has_witness)
    return context.reply.error("ERR a cluster with a witness cannot be a region");
  if (storage::find_index_definitions(context.node.keyspace()) != nullptr)
    return context.reply.error("ERR a cluster with search indexes cannot be a region");
  for (const int database : context.node.keyspace().databases()) {
    if (!storage::is_high_database(database) || context.node.keyspace().size(database) == 0)
      continue;
    return context.reply.error(base::concat(
        "ERR database ", database, " has keys, and regions have only the databases 0 to 15"));
  }
  if (const auto why = why_links_need_tls(kRegionLinks, context.node.options()); !why.empty())
    return context.reply.error("ERR this cluster cannot be a region: " + why);
  const std::string unsaved =
      why_next_start_forgets(context.node.host(), [](const Options& saved) -> std::string {
        if (saved.region_secret.empty())
          return saved.region_name.empty() ? "region-name, region-secret" : "region-secret";
        return saved.region_name.empty() ? "region-name" : "";
      });
  if (!unsaved.empty()) return context.reply.error("ERR " + unsaved);
  regions.create();
  context.node.host().log(
      LogLevel::kInfo, base::concat("this cluster is now the region '", options.region_name, "'"));
  context.reply.ok();
}

// REGION HOME db | ALL name
void region_home_command(CommandContext& context) {
  RegionLeader* const leader = serving_leader(context);
  if (leader == nullptr) return;
  const Ledger& ledger = leader->ledger();
  const Region* const home = read_region(context, ledger.table(), context.arguments[3]);
  if (home == nullptr) return;
  const uint32_t databases =
      read_own_databases(context, ledger.table(), storage::kShortOfSystem + 1);
  if (databases == 0) return;
  if (home->id == ledger.self()) return context.reply.ok();
  // Nobody would write these databases until it is back, or removed.
  if (!ledger.progress().has_joined(home->id) || !ledger.is_present(home->id)) {
    return context.reply.error(
        base::concat("ERR region '", home->name, "' is absent, or still joining"));
  }
  leader->note().change_table(storage::ItemKind::kHome, storage::home_text(databases, home->id));
  context.reply.ok();
}

// REGION SHARE db | ALL
void region_share_command(CommandContext& context) {
  RegionLeader* const leader = serving_leader(context);
  if (leader == nullptr) return;
  const uint32_t databases =
      read_own_databases(context, leader->ledger().table(), storage::kLowDatabases);
  if (databases == 0) return;
  for (int database = 0; database < storage::kLowDatabases; ++database) {
    const std::string_view contents = unsharable_contents(context.node.keyspace(), database);
    if ((databases >> database & 1) != 0 && !contents.empty()) {
      return context.reply.error(base::concat("ERR database ", database, " has ", contents,
                                              ", which only a database with a home can hold"));
    }
  }
  leader->note().change_table(storage::ItemKind::kHome,
                              storage::home_text(databases, storage::kNoRegion));
  context.reply.ok();
}

// REGION REMOVE name
void region_remove_command(CommandContext& context) {
  RegionLeader* const leader = serving_leader(context);
  if (leader == nullptr) return;
  const Region* const region = read_region(context, leader->ledger().table(), context.arguments[2]);
  if (region == nullptr) return;
  if (region->id == leader->ledger().self()) {
    return context.reply.error("ERR a region cannot remove itself: run this in another region");
  }
  leader->remove(region->id);
  context.reply.ok();
}

// REGION LEAVE
void region_leave_command(CommandContext& context) {
  if (refuse_without_regions(context)) return;
  Regions& regions = regions_of(context.node);
  const RegionTable& table = *regions.table();
  const bool serves = regions.refusals().of_all_keys().empty();
  const bool others =
      std::any_of(table.regions.begin(), table.regions.end(),
                  [&](const Region& each) { return !each.gone && each.id != table.self; });
  const bool is_copy =
      cluster_of(context.node).copy_check().use_of_regions() == OutsideUse::kOfOriginal;
  if (serves && others && !is_copy) {
    return context.reply.error(
        "ERR other regions depend on this one: run REGION REMOVE for it in another region, or "
        "remove the others here");
  }
  if (serves && regions.leader() != nullptr && regions.leader()->merger().merging()) {
    return context.reply.error("TRYAGAIN Changes of other regions are still being merged");
  }
  regions.leave();
  context.node.host().log(LogLevel::kWarning, "this cluster is no longer a region");
  context.reply.ok();
}

// REGION JOIN
void region_join_command(CommandContext& context) {
  Regions& regions = regions_of(context.node);
  const RegionTable* const table = regions.table();
  if (table != nullptr && table->stage >= storage::RegionStage::kMember) {
    return context.reply.error("ERR this cluster is a region already");
  }
  if (context.node.options().values().region_join.empty()) {
    return context.reply.error("ERR set region-join to the nodes of the primary region first");
  }
  regions.allow_joining();
  context.reply.ok();
}

}  // namespace kvorum::server
