// The matcher of VECTOR_RANGE. Belongs to the node's loop.
#pragma once

#include <memory>

#include "storage/search/matcher.h"
#include "storage/search/vectors/vector_query.h"
#include "storage/search/vectors/vector_store.h"

namespace kvorum::search {

[[nodiscard]] std::unique_ptr<Matcher> make_range_matcher(const VectorQuery& query,
                                                          QueryContext& context);

// One vector is compared in less time than memory takes to answer.
inline constexpr size_t kVectorsAhead = 3;

// Calls visit(const Hit&, double distance) for those of the hits that have a vector.
template <class Visit>
void measure_hits(const Hits& hits, const VectorStore& store, const VectorQuery& query,
                  QueryBudget& budget, Visit visit) {
  for (size_t i = 0; i < hits.size(); ++i) {
    const size_t bytes = store.vectors_of(hits[i].document).size();
    if (bytes == 0) continue;
    if (!budget.spend(VectorStore::steps_for(bytes))) return;
    const DocumentNumber next = hits[std::min(i + kVectorsAhead, hits.size() - 1)].document;
    visit(hits[i], store.distance(query.vector.data(), hits[i].document, next));
  }
}

}  // namespace kvorum::search
