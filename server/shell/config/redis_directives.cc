#include "server/shell/config/redis_directives.h"

#include <algorithm>
#include <string>
#include <vector>

#include "base/text.h"

namespace kvorum::server {

namespace {

struct UnsupportedRow {
  std::string_view name;
  std::string_view off;  // values that ask for nothing, separated by '|'; an empty one does too
  std::string_view reason;
};

constexpr UnsupportedRow kUnsupportedRows[] = {
    {"client-default-resp", "2", "connections begin with RESP2; a client chooses with HELLO"},
    {"import-mode", "no", "kvorum cannot hold back expiry and eviction"},
    {"rdma-port", "0", "kvorum has no RDMA"},
    {"sentinel", "",
     "kvorum does not run as a Sentinel, and needs none: set sentinel-name on every node, and give "
     "clients the nodes as their Sentinels"},
    {"socket-mark-id", "0",
     "kvorum does not mark its sockets, so rules for the mark would not apply"},
    {"check-system", "", "kvorum has no such test"},
    {"test-memory", "", "kvorum has no such test"},
};

}  // namespace

bool was_ignored_by_releases(std::string_view name) {
  constexpr std::string_view kNames[] = {
      "availability-zone", "bind-source-addr", "oom-score-adj",      "oom-score-adj-values",
      "replica-announced", "replica-priority", "shutdown-on-sigint", "shutdown-on-sigterm",
      "syslog-enabled",    "syslog-facility",  "syslog-ident",       "min-replicas-max-lag"};
  return std::ranges::count(kNames, name) != 0;
}

bool takes_several_values(std::string_view name) {
  constexpr std::string_view kNames[] = {"latency-tracking-info-percentiles",
                                         "oom-score-adj-values", "rdma-bind", "shutdown-on-sigint",
                                         "shutdown-on-sigterm"};
  return std::ranges::count(kNames, name) != 0;
}

Unsupported find_unsupported(const Directive& directive) {
  for (const UnsupportedRow& row : kUnsupportedRows) {
    if (directive.name != row.name) continue;
    std::string said;
    for (const std::string& value : directive.values) {
      said += base::concat(said.empty() ? "" : " ", base::lower(value));
    }
    const std::vector<std::string_view> off = base::split(row.off, "|");
    return {row.reason,
            !directive.values.empty() && (said.empty() || std::ranges::count(off, said) != 0)};
  }
  return {};
}

}  // namespace kvorum::server
