// What a query takes from the server's options, unless it names its own.
#pragma once

#include <cstddef>
#include <cstdint>

#include "storage/search/scoring.h"

namespace kvorum::search {

struct QueryDefaults {
  int dialect = 1;
  Scoring scoring = Scoring::kBm25Std;
  uint64_t timeout_ms = 0;  // 0: none
  size_t shortest_affix = 2;
};

}  // namespace kvorum::search
