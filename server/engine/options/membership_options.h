// The options that a cluster stores in its membership, because replication itself depends on them.
// Pure; any thread.
#pragma once

#include <array>
#include <string_view>

#include "replication/membership.h"
#include "server/engine/options/options.h"

namespace kvorum::server {

inline constexpr std::array<std::string_view, 5> kMembershipOptions = {
    "write-quorum", "divergence", "heartbeat-ms", "election-timeout-ms", "max-clock-drift-ms"};

[[nodiscard]] bool is_membership_option(std::string_view name);
void copy_to_membership(const Options& options, replication::Membership& membership);
void copy_from_membership(const replication::Membership& membership, OptionTable& options);

}  // namespace kvorum::server
