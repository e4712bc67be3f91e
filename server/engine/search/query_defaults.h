// The options of [modules] and an index's synonyms, as the parsers of queries take them. Pure.
#pragma once

#include "server/engine/options/options.h"
#include "storage/search/indexes.h"
#include "storage/search/query_defaults.h"

namespace kvorum::server {

// Valid until the keyspace changes.
[[nodiscard]] inline search::QueryDefaults query_defaults(const Options& options,
                                                          const storage::Keyspace& keyspace,
                                                          const search::NamedIndex& named) {
  return {.dialect = static_cast<int>(options.search_default_dialect),
          .scoring = search::find_scoring(options.search_default_scorer).value(),
          .timeout_ms = static_cast<uint64_t>(options.search_timeout_ms),
          .shortest_affix = static_cast<size_t>(options.search_min_prefix),
          .synonyms = {keyspace, named.name}};
}

}  // namespace kvorum::server
