#include "server/commands/search/info_section.h"

#include "server/engine/node.h"
#include "server/engine/search/index_upkeep.h"

namespace kvorum::server {

// Of this node alone, unlike FT.INFO, which the leader may answer.
void write_search_section(Node& node, InfoLines& lines) {
  const search::Indexes& indexes = node.index_upkeep().indexes();
  size_t building = 0, given_up = 0, keys = 0, unread_keys = 0, failures = 0, to_link = 0;
  for (const auto& [name, named] : indexes.all()) {
    if (named.index == nullptr) {
      ++given_up;
      continue;
    }
    building += named.is_building() ? 1 : 0;
    keys += named.index->size();
    unread_keys += named.index->listed();
    failures += named.index->failures().count;
    for (const search::VectorColumn* column : named.index->vector_columns())
      to_link += column->to_link();
  }
  lines.add("search_number_of_indexes", indexes.all().size());
  lines.add("search_number_of_active_indexes_indexing", building);
  lines.add("search_indexes_given_up", given_up);
  lines.add("search_total_num_docs_in_indexes", keys);
  lines.add("search_docs_to_index", unread_keys + indexes.backlog());
  lines.add("search_vectors_to_link", to_link);
  lines.add("search_global_total_user", node.index_upkeep().long_searches().cursors().size());
  lines.add("search_evicted_cursors", node.statistics().evicted_cursors);
  lines.add("search_errors_indexing_failures", failures);
  lines.add_bytes("search_used_memory_indexes", indexes.memory_bytes());
}

}  // namespace kvorum::server
