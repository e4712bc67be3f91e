// The process's oom_score_adj, as the options want it. Loop thread only.
#pragma once

#include <optional>

#include "absl/status/status.h"
#include "server/engine/options/options.h"

namespace kvorum::server {

class OomScore {
 public:
  // With `oom-score-adj no` the score goes back to what it was before, and is then left alone.
  [[nodiscard]] absl::Status follow(const Options& options);

 private:
  std::optional<int> original_;  // known while the option is on
};

}  // namespace kvorum::server
