// The rows of [region]. In a TOML file they lose the "region-".
#include <cstdint>
#include <string_view>
#include <vector>

#include "base/text.h"
#include "server/engine/options/cluster_options.h"
#include "server/engine/options/option_row.h"
#include "storage/regions/region_state.h"

namespace kvorum::server {

namespace {

Option region_option(std::string_view name, OptionType type, std::string_view documentation,
                     int64_t minimum = 0, int64_t maximum = 0) {
  return {.section = "region",
          .name = name,
          .redis_name = "",
          .type = type,
          .changeable = true,
          .secret = name.ends_with("-secret"),
          .minimum = minimum,
          .maximum = type == OptionType::kBoolean ? 1 : maximum,
          .choices = "",
          .documentation = documentation,
          .short_key = name.substr(std::string_view("region-").size())};
}

absl::Status check_region_addresses(std::string_view text) {
  constexpr size_t kMaxAddresses = 256;
  const auto addresses = base::split(text, " ,");
  if (addresses.size() > kMaxAddresses) {
    return absl::InvalidArgumentError(
        base::concat("argument must be at most ", kMaxAddresses, " addresses"));
  }
  for (const std::string_view address : addresses) {
    // An entry of the option peers begins with an id.
    if (split_address(address) && address.find_first_of("=/") == std::string_view::npos) continue;
    return absl::InvalidArgumentError(
        base::concat("'", address.substr(0, 300), "' is not an address of the form host:port"));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status check_region_value(const Option& option, std::string_view text) {
  constexpr size_t kMaxRegionSecretBytes = 256;
  if (option.section != "region" || text.empty()) return absl::OkStatus();
  if (option.type == OptionType::kStringList) return check_region_addresses(text);
  if (option.name == "region-name" && !storage::is_region_name(text)) {
    return absl::InvalidArgumentError(
        "argument must be at most 64 letters, digits, dots, dashes and underscores");
  }
  if (option.secret && text.size() > kMaxRegionSecretBytes) {
    return absl::InvalidArgumentError(
        base::concat("argument must be at most ", kMaxRegionSecretBytes, " bytes"));
  }
  return absl::OkStatus();
}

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
      {region_option("region-previous-secret", kString,
                     "Also valid while the nodes change to a new region-secret; empty: none."),
       &Options::region_previous_secret},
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
