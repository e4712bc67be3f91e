// The features that Redis 8 has in modules. kvorum loads none, but has three of them built in.
// Pure.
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
  std::string_view files;     // in `loadmodule`, without "lib" and ".so"
  std::string_view what;
  std::string_view listed_as = {};  // by MODULE LIST
};

inline constexpr ModuleFeature kModuleFeatures[] = {
    {"json.", "json", "rejson json", "JSON documents", "ReJSON"},
    {"bf.", "bloom", "redisbloom rebloom valkey_bloom", "Bloom filters", "bf"},
    {"cf.", "cuckoo", "", "cuckoo filters"},
    {"cms.", "cms", "", "count-min sketches"},
    {"topk.", "topk", "", "top-k sketches"},
    {"tdigest.", "tdigest", "", "t-digests"},
    {"ft.", "search", "redisearch search", "search", "search"},
    {"ts.", "timeseries", "redistimeseries", "time series"},
    {"graph.", "", "redisgraph rediscompat", "graphs"},
    {"rg.", "", "redisgears", "RedisGears"},
};

// The first feature with this value, in any case; or null.
[[nodiscard]] inline const ModuleFeature* find_module_feature(
    std::string_view ModuleFeature::*field, std::string_view value) {
  const auto* found = std::ranges::find_if(kModuleFeatures, [&](const ModuleFeature& each) {
    return !value.empty() && base::equal_ignoring_case(value, each.*field);
  });
  return found == std::end(kModuleFeatures) ? nullptr : found;
}

// The feature that `loadmodule` asks for with this path; or null.
[[nodiscard]] inline const ModuleFeature* find_feature_of_file(std::string_view path) {
  std::string_view name = path.substr(path.rfind('/') + 1);
  name = name.substr(0, name.find('.'));  // a platform and a version may follow
  if (name.starts_with("lib")) name.remove_prefix(3);
  for (const ModuleFeature& feature : kModuleFeatures) {
    if (std::ranges::count(base::split(feature.files, " "), name) != 0) return &feature;
  }
  return nullptr;
}

// The feature of an option such as bf-error-rate, or Valkey's json.max-path-limit; or null.
[[nodiscard]] inline const ModuleFeature* find_feature_of_option(std::string_view name) {
  const size_t end = name.find_first_of("-.");
  if (end == std::string_view::npos) return nullptr;
  const std::string_view module = name.substr(0, end);
  return find_module_feature(&ModuleFeature::prefix,
                             base::concat(module == "search" ? "ft" : module, "."));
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
