#include "server/commands/server/info.h"

#include "server/archive/handlers.h"
#include "server/cluster/commands/handlers.h"
#include "server/cluster/commands/info_replication.h"
#include "server/commands/search/info_section.h"
#include "server/commands/server/info_sections.h"
#include "server/engine/node.h"
#include "server/engine/options/redis_modules.h"
#include "server/migration/commands/handlers.h"
#include "server/regions/commands/handlers.h"
#include "server/shards/commands/handlers.h"

namespace kvorum::server {
namespace {

void write_modules_section(Node& /*node*/, InfoLines& lines) {
  for (const ModuleFeature& feature : kModuleFeatures) {
    if (!feature.is_built_in()) continue;
    lines.add("module", base::concat("name=", feature.listed_as, ",ver=", kModuleVersion,
                                     ",api=1,filters=0,usedby=[],using=[],options=[]"));
  }
}

struct Section {
  std::string_view name;  // lower case
  std::string_view heading;
  bool shown_by_default;
  void (*write)(Node& node, InfoLines& lines);
};

void write_cluster_section(Node& node, InfoLines& lines) {
  lines.add("cluster_enabled", node.appears_as_redis_cluster() ? 1 : 0);
}

constexpr Section kSections[] = {
    {"server", "Server", true, write_server_section},
    {"clients", "Clients", true, write_clients_section},
    {"memory", "Memory", true, write_memory_section},
    {"persistence", "Persistence", true, write_persistence_section},
    {"stats", "Stats", true, write_stats_section},
    {"replication", "Replication", true, write_replication_section},
    {"quorum", "Quorum", true, write_quorum_section},
    {"regions", "Regions", true, write_regions_section},
    {"shards", "Shards", false, write_shards_section},
    {"archive", "Archive", false, write_archive_section},
    {"settings", "Settings", false, write_settings_section},
    {"tls", "TLS", false, write_tls_section},
    {"cpu", "CPU", true, write_cpu_section},
    {"modules", "Modules", true, write_modules_section},
    {"search", "Search", false, write_search_section},
    {"commandstats", "Commandstats", false, write_commandstats_section},
    {"errorstats", "Errorstats", true, write_errorstats_section},
    {"latencystats", "Latencystats", false, write_latencystats_section},
    {"cluster", "Cluster", true, write_cluster_section},
    {"keyspace", "Keyspace", true, write_keyspace_section},
    // Not by default: monitors take every line that begins with "db0" for one of Keyspace.
    {"keysizes", "Keysizes", false, write_keysizes_section},
};

}  // namespace

void write_info(Node& node, const Session& asker,
                const std::function<bool(std::string_view, bool)>& wanted, std::string& out) {
  InfoLines lines(out);
  for (const Section& section : kSections) {
    if (!wanted(section.name, section.shown_by_default)) continue;
    lines.heading(section.heading);
    if (section.name == "replication" && write_replication_for_sentinel(node, asker, lines))
      continue;
    section.write(node, lines);
  }
}

}  // namespace kvorum::server
