// The options of [modules], as the parsers of queries take them. Pure.
#pragma once

#include "server/engine/options/options.h"
#include "storage/search/query_defaults.h"

namespace kvorum::server {

// Without synonyms.
[[nodiscard]] inline search::QueryDefaults query_defaults(const Options& options) {
  return {.dialect = static_cast<int>(options.search_default_dialect),
          .scoring = search::find_scoring(options.search_default_scorer).value(),
          .timeout_ms = static_cast<uint64_t>(options.search_timeout_ms),
          .shortest_affix = static_cast<size_t>(options.search_min_prefix)};
}

}  // namespace kvorum::server
