// The terms that the patterns of a query stand for. Finding them can take long, and a search must
// know them all from its first moment on. So they can be found ahead of it, in slices, together
// with the terms that come meanwhile. Belongs to the node's loop.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "storage/search/document_set.h"
#include "storage/search/index.h"
#include "storage/search/query.h"
#include "storage/search/term_patterns.h"

namespace kvorum::search {

// REQUIRES: the query is of words, tags or missing fields.
[[nodiscard]] const TermColumn& column_of(const Query& query, const Index& index);
// True for the completions of a typed word that is a prefix of more than kMaxCompletions words,
// such as the "4" of article numbers. They then match all keys, as a search box must give no error.
[[nodiscard]] bool has_too_many_completions(const Query& query, const Index& index);
[[nodiscard]] absl::Status too_many_expansions();

class Expansions final : public IndexReader {
 public:
  Expansions(Index& index, QueryBudget& budget);

  // Call it for each query of the command, before proceed().
  void add_patterns(const Query& query);
  // False: it has paused.
  bool proceed();
  // Adds the pattern's terms of this moment, on the search's budget. False: it does not know the
  // pattern. REQUIRES: proceed() has returned true.
  bool add_terms(const TermColumn& column, const TermPattern& pattern, QueryBudget& of_search,
                 TermSet& terms);

 private:
  struct Expansion {
    std::optional<PatternScan> scan;
    std::vector<TermNumber> terms;  // some may have gone, or have given their number to another
    size_t compared_additions = 0;
  };
  struct OfColumn {
    std::map<TermPattern, Expansion> patterns;
    std::vector<TermNumber> additions;  // in their order
    TermSet added;                      // the additions as a set
    TermSet matched;                    // by any of the scans
  };

  void term_added(const TermColumn& column, TermNumber term) override;

  const Index& index_;
  std::map<const TermColumn*, OfColumn> columns_;
  size_t scanned_matches_ = 0;
};

}  // namespace kvorum::search
