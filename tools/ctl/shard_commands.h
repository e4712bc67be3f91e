// The commands for shards. They block, and print their progress. Each step is
// chosen by what the shards report then, so an interrupted run can be repeated.
#pragma once

#include "absl/status/status.h"
#include "tools/ctl/options.h"

namespace kvorum::ctl {

[[nodiscard]] absl::Status join_shards(const Options& options);
[[nodiscard]] absl::Status rebalance_shards(const Options& options);
[[nodiscard]] absl::Status shrink_shards(const Options& options);
[[nodiscard]] absl::Status remove_shard(const Options& options);
// replace_shards.cc
[[nodiscard]] absl::Status replace_shards(const Options& options);
// move_in.cc
[[nodiscard]] absl::Status move_in(const Options& options);

}  // namespace kvorum::ctl
