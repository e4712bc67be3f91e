#include "server/engine/options/membership_options.h"

#include <algorithm>
#include <string>

namespace kvorum::server {

bool is_membership_option(std::string_view name) {
  return std::ranges::count(kMembershipOptions, name) != 0;
}

void copy_to_membership(const Options& options, replication::Membership& membership) {
  membership.write_quorum = replication::WriteQuorum::parse(options.write_quorum).value();
  membership.heartbeat_ms = static_cast<uint32_t>(options.heartbeat_ms);
  membership.election_timeout_ms = static_cast<uint32_t>(options.election_timeout_ms);
  membership.max_clock_drift_ms = static_cast<uint32_t>(options.max_clock_drift_ms);
  membership.divergence = options.divergence == "merge" ? replication::Divergence::kMerge
                                                        : replication::Divergence::kSave;
}

void copy_from_membership(const replication::Membership& membership, OptionTable& options) {
  const auto set = [&options](std::string_view name, const std::string& value) {
    options.set(*OptionTable::find(name), value).IgnoreError();  // a later build may allow more
  };
  set("write-quorum", membership.write_quorum.text());
  set("divergence", membership.divergence == replication::Divergence::kMerge ? "merge" : "save");
  set("heartbeat-ms", std::to_string(membership.heartbeat_ms));
  set("election-timeout-ms", std::to_string(membership.election_timeout_ms));
  set("max-clock-drift-ms", std::to_string(membership.max_clock_drift_ms));
}

}  // namespace kvorum::server
