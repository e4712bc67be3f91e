#include "server/engine/search/index_figures.h"

namespace kvorum::server {

IndexFigures index_figures(const search::Indexes& indexes) {
  IndexFigures figures{.indexes = indexes.all().size(),
                       .keys_to_index = indexes.backlog(),
                       .bytes = indexes.memory_bytes()};
  for (const auto& [name, named] : indexes.all()) {
    if (named.index == nullptr) {
      ++figures.given_up;
      continue;
    }
    figures.building += named.is_building() ? 1 : 0;
    figures.keys += named.index->size();
    figures.keys_to_index += named.index->listed();
    figures.failed_keys += named.index->failures().count;
    for (const search::VectorColumn* column : named.index->vector_columns())
      figures.vectors_to_link += column->to_link();
  }
  return figures;
}

}  // namespace kvorum::server
