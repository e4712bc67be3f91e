// The matcher of VECTOR_RANGE. Belongs to the node's loop.
#pragma once

#include <memory>

#include "absl/container/inlined_vector.h"
#include "storage/search/matcher.h"
#include "storage/search/vectors/vector_query.h"
#include "storage/search/vectors/vector_store.h"

namespace kvorum::search {

[[nodiscard]] std::unique_ptr<Matcher> make_range_matcher(const VectorQuery& query,
                                                          QueryContext& context);

// One vector is compared in less time than memory takes to answer.
inline constexpr size_t kVectorsAhead = 3;

// Calls visit(DocumentNumber, double distance) for those of the documents that have a vector.
template <class Visit>
void measure_documents(const DocumentPage& documents, const VectorStore& store,
                       const VectorQuery& query, QueryBudget& budget, Visit visit) {
  absl::InlinedVector<DocumentNumber, 64> listed;
  documents.for_each([&](DocumentNumber each) { listed.push_back(each); });
  for (size_t i = 0; i < listed.size(); ++i) {
    const size_t bytes = store.vectors_of(listed[i]).size();
    if (bytes == 0) continue;
    if (!budget.spend(VectorStore::steps_for(bytes))) return;
    const DocumentNumber next = listed[std::min(i + kVectorsAhead, listed.size() - 1)];
    visit(listed[i], store.distance(query.vector.data(), listed[i], next));
  }
}

}  // namespace kvorum::search
