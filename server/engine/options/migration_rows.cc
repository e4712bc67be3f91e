// The rows of [migration].
#include <cstdint>
#include <string_view>
#include <vector>

#include "base/text.h"
#include "server/engine/options/cluster_options.h"
#include "server/engine/options/option_row.h"

namespace kvorum::server {

namespace {

Option migration_option(std::string_view name, std::string_view other_name, OptionType type,
                        std::string_view documentation) {
  const bool is_number = type == OptionType::kInteger;
  return {.section = "migration",
          .name = name,
          .redis_name = other_name,
          .type = type,
          .changeable = name != "replicaof",
          .secret = name == "masterauth",
          .minimum = is_number ? 1 : 0,
          .maximum = is_number ? INT32_MAX : 0,
          .choices = "",
          .documentation = documentation};
}

}  // namespace

absl::Status check_migration_value(const Option& option, std::string_view text) {
  // The source shows it between commas in INFO.
  if (option.name == "replica-announce-ip" && !text.empty() &&
      (!join_address(text, "1").has_value() || text.find(',') != std::string_view::npos)) {
    return absl::InvalidArgumentError("argument must be an IP address or a host name");
  }
  if (option.name != "replicaof") return absl::OkStatus();
  const std::vector<std::string_view> words = base::split(text, " ,");
  const bool valid =
      words.empty() ||
      (words.size() == 2 &&
       (join_address(words[0], words[1]).has_value() ||
        (base::equal_ignoring_case(words[0], "no") && base::equal_ignoring_case(words[1], "one"))));
  return valid ? absl::OkStatus()
               : absl::InvalidArgumentError("argument must be a host and a port, or 'no one'");
}

std::vector<OptionRow> migration_rows() {
  using enum OptionType;
  Option port = migration_option("replica-announce-port", "slave-announce-port", kInteger,
                                 "Port that this node reports to the source; 0: its own.");
  port.minimum = 0;
  port.maximum = UINT16_MAX;
  Option max_lag = migration_option("min-replicas-max-lag", "min-slaves-max-lag", kInteger,
                                    "Seconds of silence after which a Redis replica no longer "
                                    "counts for min-replicas-to-write; 0: no limit.");
  max_lag.minimum = 0;
  Option tls = migration_option(
      "source-tls", "", kChoice,
      "Use TLS to a source or a MIGRATE target; auto: if it is used between nodes.");
  tls.choices = "auto|yes|no";
  return {
      {migration_option(
           "replicaof", "slaveof", kStringList,
           "Host and port of a source (Redis or Valkey) that an empty cluster follows, once."),
       &Options::replicaof},
      {migration_option("masteruser", "primaryuser", kString,
                        "User name for logging in to the source."),
       &Options::master_user},
      {migration_option("masterauth", "primaryauth", kString,
                        "Password for logging in to the source."),
       &Options::master_auth},
      {tls, &Options::source_tls},
      {migration_option("source-accept-loss", "", kBoolean,
                        "Follow a source's failover even if the new master lacks writes; kvorum "
                        "then drops them too."),
       &Options::source_accept_loss},
      {migration_option("source-skip-unsupported", "", kBoolean,
                        "Leave out the source's keys of types that kvorum lacks, and log them, "
                        "instead of stopping. Also allows a switch without all search indexes."),
       &Options::source_skip_unsupported},
      {migration_option(
           "replica-announce-ip", "slave-announce-ip", kString,
           "Host that this node reports to the source; empty: the connection's address."),
       &Options::replica_announce_ip},
      {port, &Options::replica_announce_port},
      {max_lag, &Options::replica_max_lag_s},
      {migration_option("repl-timeout", "", kInteger,
                        "Seconds of silence after which a source or replica is disconnected."),
       &Options::repl_timeout_s},
      {migration_option("repl-ping-replica-period", "repl-ping-slave-period", kInteger,
                        "Seconds between PINGs to a replica."),
       &Options::repl_ping_period_s},
  };
}

}  // namespace kvorum::server
