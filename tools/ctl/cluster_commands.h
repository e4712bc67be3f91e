// The commands `members` and `check`. They block, and print their progress.
#pragma once

#include "absl/status/status.h"
#include "tools/ctl/options.h"

namespace kvorum::ctl {

[[nodiscard]] absl::Status change_members(const Options& options);
[[nodiscard]] absl::Status check_cluster(const Options& options);

}  // namespace kvorum::ctl
