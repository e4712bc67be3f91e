// The features that Redis 8 has in modules. kvorum loads none, but has two of them built in. Pure.
#pragma once

#include <algorithm>
#include <string_view>

#include "base/text.h"

namespace kvorum::server {

inline constexpr int kModuleVersion = 80800;  // answers are those of Redis 8.8.0

struct ModuleFeature {
  [[nodiscard]] bool is_built_in() const { return !listed_as.empty(); }

  std::string_view prefix;    // of its commands
  std::string_view category;  // in ACL rules, and the group of its commands
  std::string_view file;      // in `loadmodule`
  std::string_view what;
  std::string_view listed_as = {};  // by MODULE LIST
};

inline constexpr ModuleFeature kModuleFeatures[] = {
    {"json.", "json", "rejson.so", "JSON documents", "ReJSON"},
    {"bf.", "bloom", "redisbloom.so", "Bloom filters", "bf"},
    {"cf.", "cuckoo", "redisbloom.so", "cuckoo filters"},
    {"cms.", "cms", "redisbloom.so", "count-min sketches"},
    {"topk.", "topk", "redisbloom.so", "top-k sketches"},
    {"tdigest.", "tdigest", "redisbloom.so", "t-digests"},
    {"ft.", "search", "redisearch.so", "search"},
    {"ts.", "timeseries", "redistimeseries.so", "time series"},
};

// The first feature with this value, in any case; or null.
[[nodiscard]] inline const ModuleFeature* find_module_feature(
    std::string_view ModuleFeature::*field, std::string_view value) {
  const auto* found = std::ranges::find_if(kModuleFeatures, [&](const ModuleFeature& each) {
    return !value.empty() && base::equal_ignoring_case(value, each.*field);
  });
  return found == std::end(kModuleFeatures) ? nullptr : found;
}

// The feature of a command, or of a category with its "@", if kvorum lacks it; or null.
[[nodiscard]] inline const ModuleFeature* find_absent_feature(std::string_view name) {
  const ModuleFeature* feature =
      name.starts_with('@')
          ? find_module_feature(&ModuleFeature::category, name.substr(1))
          : find_module_feature(&ModuleFeature::prefix, name.substr(0, name.find('.') + 1));
  return feature == nullptr || feature->is_built_in() ? nullptr : feature;
}

}  // namespace kvorum::server
