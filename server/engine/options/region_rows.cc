// The rows of [region]. In a TOML file they lose the "region-".
#include <cstdint>
#include <string_view>
#include <vector>

#include "server/engine/options/option_row.h"

namespace kvorum::server {

namespace {

Option region_option(std::string_view name, OptionType type, std::string_view documentation,
                     int64_t minimum = 0, int64_t maximum = 0) {
  return {.section = "region",
          .name = name,
          .redis_name = "",
          .type = type,
          .changeable = true,
          .secret = name == "region-secret",
          .minimum = minimum,
          .maximum = type == OptionType::kBoolean ? 1 : maximum,
          .choices = "",
          .documentation = documentation,
          .short_key = name.substr(std::string_view("region-").size())};
}

}  // namespace

std::vector<OptionRow> region_rows() {
  using enum OptionType;
  using namespace option_limits;
  return {
      {region_option("region-name", kString,
                     "Name that this cluster takes when it becomes a region."),
       &Options::region_name},
      {region_option("region-secret", kString,
                     "What the regions prove to each other; the same in all of them."),
       &Options::region_secret},
      {region_option(
           "region-sources", kStringList,
           "Addresses of all nodes of the regions to link with; a link carries both ways."),
       &Options::region_sources},
      {region_option("region-join", kStringList,
                     "Addresses of the primary region's nodes: an empty cluster joins there."),
       &Options::region_join},
      {region_option("region-tls", kBoolean,
                     "Use TLS for links between regions, and refuse links without it."),
       &Options::region_tls},
      {region_option("region-timeout-ms", kInteger,
                     "Milliseconds of silence after which a link is closed and a region is absent.",
                     100, INT32_MAX),
       &Options::region_timeout_ms},
      {region_option("region-backlog-limit", kBytes,
                     "Most log to keep for absent regions; 0: as much as the disk has room for.", 0,
                     kNoLimit),
       &Options::region_backlog_limit},
      {region_option("region-auto-remove", kBoolean,
                     "At that limit, remove absent regions instead of refusing writes."),
       &Options::region_auto_remove},
      {region_option("region-history-memory", kBytes,
                     "Memory for recent changes of shared keys; older ones are read from the log.",
                     kKiB, kNoLimit),
       &Options::region_history_memory},
      {region_option("region-read-quorum", kQuorum,
                     "Regions that a command on keys asks first, this one included."),
       &Options::region_read_quorum},
      {region_option("region-write-quorum", kQuorum,
                     "Regions that have a write before it is answered, this one included."),
       &Options::region_write_quorum},
  };
}

}  // namespace kvorum::server
