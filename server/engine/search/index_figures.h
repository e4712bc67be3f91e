// Sums over this node's search indexes, for INFO, MEMORY STATS and the metrics. Belongs to the
// loop.
#pragma once

#include <cstddef>

#include "storage/search/indexes.h"

namespace kvorum::server {

struct IndexFigures {
  size_t indexes = 0, building = 0, given_up = 0;
  // A key counts once for each index that it belongs to.
  size_t keys = 0, failed_keys = 0, keys_to_index = 0, vectors_to_link = 0;
  size_t bytes = 0;
};

[[nodiscard]] IndexFigures index_figures(const search::Indexes& indexes);

}  // namespace kvorum::server
