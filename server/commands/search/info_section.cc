#include "server/commands/search/info_section.h"

#include "server/engine/node.h"
#include "server/engine/search/index_figures.h"
#include "server/engine/search/index_upkeep.h"

namespace kvorum::server {

// Of this node alone, unlike FT.INFO, which the leader answers.
void write_search_section(Node& node, InfoLines& lines) {
  const IndexFigures figures = index_figures(node.index_upkeep().indexes());
  lines.add("search_number_of_indexes", figures.indexes);
  lines.add("search_number_of_active_indexes_indexing", figures.building);
  lines.add("search_indexes_given_up", figures.given_up);
  lines.add("search_total_num_docs_in_indexes", figures.keys);
  lines.add("search_docs_to_index", figures.keys_to_index);
  lines.add("search_vectors_to_link", figures.vectors_to_link);
  lines.add("search_global_total_user", node.index_upkeep().long_searches().cursors().size());
  lines.add("search_evicted_cursors", node.statistics().evicted_cursors);
  lines.add("search_errors_indexing_failures", figures.failed_keys);
  lines.add_bytes("search_used_memory_indexes", figures.bytes);
}

}  // namespace kvorum::server
