// The terms of a column in their order, as they were when the listing began. It can pause. Belongs
// to the node's loop.
#pragma once

#include <string>

#include "absl/container/btree_set.h"
#include "storage/search/document_set.h"
#include "storage/search/index.h"
#include "storage/search/words.h"

namespace kvorum::search {

class TermListing final : IndexReader {
 public:
  // REQUIRES: the column is one of the index.
  TermListing(Index& index, const TermColumn& column, QueryBudget& budget);

  // Visits the next terms, and leaves it to `visit` to spend the budget. False: it has paused.
  bool proceed(VisitText visit);
  // Frees a little. True: there is more. Nothing else may be done with it afterwards.
  bool release();

 private:
  void term_added(const TermColumn& column, TermNumber term) override;
  void term_goes(const TermColumn& column, TermNumber term) override;

  const TermColumn& column_;
  std::string next_;                   // the terms before it have been visited
  TermSet left_out_;                   // added since the start, or only in hidden documents
  absl::btree_set<std::string> gone_;  // that are still to be visited
};

}  // namespace kvorum::search
