// The commands `members` and `check`. They block, and print their progress.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "tools/ctl/options.h"
#include "tools/ctl/procedure.h"

namespace kvorum::ctl {

[[nodiscard]] absl::Status change_members(const Options& options);
[[nodiscard]] absl::Status check_cluster(const Options& options);

// One attempt to give the cluster at `addresses` the members `wanted`.
[[nodiscard]] absl::Status make_member_steps(Procedure& run, const PeerList& wanted,
                                             const std::vector<std::string>& addresses);

}  // namespace kvorum::ctl
