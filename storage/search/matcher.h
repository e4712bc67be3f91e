// Evaluates a query. Each part of it becomes a matcher, which can mark the documents that it may
// match, and pick its matches from given ones. An intersection marks only by its rarest part, so a
// selective query takes little time in a large index.
//
// The index may change during a pause. A matcher stays right for the documents that have not
// changed since it was made, and must be given no others. Belongs to the node's loop.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "storage/search/document_set.h"
#include "storage/search/index.h"
#include "storage/search/kept_values.h"
#include "storage/search/query.h"
#include "storage/search/query_budget.h"
#include "storage/search/scorer.h"

namespace kvorum::search {

struct Hit {
  DocumentNumber document = 0;
  double score = 0;
};
// By rising document, without repeats.
using Hits = std::vector<Hit>;

struct QueryContext {
  const Index& index;
  const KeptValues& values;
  Stemmer& stemmer;  // of the query's language
  QueryBudget& budget;
  const Scorer scorer;
  size_t expansions = 0;
};

class Matcher {
 public:
  virtual ~Matcher() = default;

  // No more documents than this match.
  [[nodiscard]] virtual uint64_t estimate() const = 0;
  // About how many documents mark() looks at.
  [[nodiscard]] virtual uint64_t effort() const { return estimate(); }
  // Adds all matches, and perhaps other numbers. False: it has paused, and has to be called again.
  [[nodiscard]] virtual bool mark(DocumentSet& candidates) = 0;
  // Those of the candidates that match, with the scores of this matcher alone.
  // REQUIRES: there is a candidate.
  [[nodiscard]] virtual Hits among(const Hits& candidates) = 0;

  // For phrases: whether it looks for words at all, and for this one.
  [[nodiscard]] virtual bool is_of_words() const { return false; }
  [[nodiscard]] virtual bool has_word(std::string_view /*word*/, const Field& /*field*/) const {
    return false;
  }
  // Of an intersection or union: its parts that look for words. Scores depend on this order.
  [[nodiscard]] virtual std::span<const Matcher* const> word_parts() const { return {}; }
};
using Matchers = std::vector<std::unique_ptr<Matcher>>;

// `query` and `context` outlive it.
[[nodiscard]] std::unique_ptr<Matcher> make_matcher(const Query& query, QueryContext& context);

// --- For matchers.
// The hits whose documents are among the candidates.
[[nodiscard]] Hits only_among(Hits hits, const Hits& candidates);
// Sorts any hits, and joins those of one document.
void sort_and_join(Hits& hits, Joining joining, QueryBudget& budget);

}  // namespace kvorum::search
