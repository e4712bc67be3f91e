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

Option link_option(std::string_view name, OptionType type, std::string_view documentation,
                   int64_t minimum, int64_t maximum) {
  return {.section = name.substr(0, name.find('-')),
          .name = name,
          .redis_name = "",
          .type = type,
          .changeable = true,
          .secret = name.ends_with("-secret"),
          .minimum = minimum,
          .maximum = type == OptionType::kBoolean ? 1 : maximum,
          .choices = "",
          .documentation = documentation,
          .short_key = name.substr(name.find('-') + 1)};
}

absl::Status check_link_value(const Option& option, std::string_view text) {
  constexpr size_t kMaxLinkSecretBytes = 256;
  if ((option.section != "region" && option.section != "shard") || text.empty())
    return absl::OkStatus();
  if (option.type == OptionType::kStringList) return check_region_addresses(text);
  if (option.name == "region-name" && !storage::is_region_name(text)) {
    return absl::InvalidArgumentError(
        "argument must be at most 64 letters, digits, dots, dashes and underscores");
  }
  if (option.secret && text.size() > kMaxLinkSecretBytes) {
    return absl::InvalidArgumentError(
        base::concat("argument must be at most ", kMaxLinkSecretBytes, " bytes"));
  }
  return absl::OkStatus();
}

std::vector<OptionRow> region_rows() {
  using enum OptionType;
  using namespace option_limits;
  return {
      {link_option("region-name", kString, "Name of this cluster as a region."),
       &Options::region_name},
      {link_option("region-secret", kString,
                   "Shared secret with which regions authenticate each other."),
       &Options::region_secret},
      {link_option("region-previous-secret", kString,
                   "Old region-secret, still accepted while you change it; empty: none."),
       &Options::region_previous_secret},
      {link_option(
           "region-sources", kStringList,
           "All nodes of the regions to link with, as host:port. Links work in both directions."),
       &Options::region_sources},
      {link_option("region-join", kStringList,
                   "Nodes of the primary region, as host:port, where an empty cluster joins."),
       &Options::region_join},
      {link_option("region-tls", kBoolean, "Use and require TLS between regions."),
       &Options::region_tls},
      {link_option("region-timeout-ms", kInteger,
                   "Silence after which a link is closed and its region counts as absent.", 100,
                   INT32_MAX),
       &Options::region_timeout_ms},
      {link_option("region-backlog-limit", kBytes,
                   "Maximum log kept for absent regions; 0: limited only by the disk.", 0,
                   kNoLimit),
       &Options::region_backlog_limit},
      {link_option("region-auto-remove", kBoolean,
                   "At region-backlog-limit, remove absent regions instead of refusing writes."),
       &Options::region_auto_remove},
      {link_option("region-history-memory", kBytes,
                   "Memory for recent changes of shared keys; older ones are read from the log.",
                   kKiB, kNoLimit),
       &Options::region_history_memory},
      {link_option(
           "region-read-quorum", kQuorum,
           "Regions, including this one, that are consulted before a command on keys runs."),
       &Options::region_read_quorum},
      {link_option("region-write-quorum", kQuorum,
                   "Regions, including this one, that must have a write before it is answered."),
       &Options::region_write_quorum},
  };
}

}  // namespace kvorum::server
