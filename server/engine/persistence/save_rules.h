// Redis's rules of `save`, for snapshots and for the dump. Any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "server/engine/options/options.h"

namespace kvorum::server {

// True if a file that is `age_ms` old and lacks `changes` records should be written again.
inline bool save_rule_applies(const Options& options, int64_t age_ms, uint64_t changes) {
  const auto applies = [&](int64_t seconds, uint64_t least_changes) {
    return seconds != 0 && (age_ms - 1) / 1000 >= seconds && changes >= least_changes;
  };
  const std::vector<int64_t>& rules = options.snapshot_further_rules;
  for (size_t i = 0; i < rules.size(); i += 2) {
    if (applies(rules[i], static_cast<uint64_t>(rules[i + 1]))) return true;
  }
  return applies(options.snapshot_interval_s, options.snapshot_changes);
}

}  // namespace kvorum::server
