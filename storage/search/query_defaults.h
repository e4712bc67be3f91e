// What a query takes from the server. It can name its own values for most.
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
