// The server's settings for queries. A query's own options override most of them.
#pragma once

#include <cstddef>
#include <cstdint>

#include "storage/search/scoring.h"
#include "storage/search/synonyms.h"

namespace kvorum::search {

struct QueryDefaults {
  int dialect = 1;
  Scoring scoring = Scoring::kBm25Std;
  uint64_t timeout_ms = 0;  // 0: none
  size_t shortest_affix = 2;
  Synonyms synonyms = {};  // of the index
};

}  // namespace kvorum::search
