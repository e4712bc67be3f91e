// Evaluates a query. Each part of it becomes a matcher, which can mark the documents that it may
// match, and pick its matches from those of a page. An intersection marks only by its rarest part,
// so a selective query takes little time in a large index.
//
// The index may change during a pause. A matcher stays right for the documents that have not
// changed since it was made, and must be given no others. Belongs to the node's loop.
#pragma once

#include <bitset>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "base/text.h"
#include "storage/search/document_set.h"
#include "storage/search/index.h"
#include "storage/search/page_scores.h"
#include "storage/search/query.h"
#include "storage/search/query_budget.h"
#include "storage/search/scorer.h"

namespace kvorum::search {

class Expansions;
class Profile;

// A word that a query looks for.
struct WordInFields {
  TextFields fields = 0;
  TermNumber term = 0;
  std::optional<Language> language = {};  // of the documents in which it counts; none: all
};

struct QueryContext {
  // Counts::overall(), for the leaf whose matcher is being made.
  uint64_t overall(Counts::Of what, uint64_t own) const {
    return counts == nullptr ? own : counts->overall(what, base::concat(leaves), own);
  }

  const Index& index;
  const Language language;  // of the query
  QueryBudget& budget;
  const Scorer scorer;
  Expansions* expansions = nullptr;  // null once the matchers are made
  Profile* profile = nullptr;        // null unless it is FT.PROFILE
  Counts* counts = nullptr;          // null without shards
  ScoreBuffers buffers = {};
  size_t expanded_terms = 0, leaves = 0;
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
  // Keeps the documents that match, and gives them the scores of this matcher alone, unless
  // `scores` is null. REQUIRES: there is one, and all are indexed.
  virtual void keep_matches(DocumentPage& documents, PageScores* scores) = 0;

  // For phrases: whether it looks for words at all, and for which.
  [[nodiscard]] virtual bool is_of_words() const { return false; }
  virtual void list_words(std::vector<WordInFields>& /*words*/) const {}
  // Whether each of its matches has one of its words at a position.
  [[nodiscard]] virtual bool has_position() const { return false; }
  // Lets keep_matches() drop documents in which no word of `next` follows one of its own.
  // REQUIRES: has_position(), of both.
  virtual void expect_next(const Matcher& /*next*/) {}
  // The values of Occurrences::next_words that may include one of its words.
  [[nodiscard]] virtual std::bitset<256> hints_that_allow_it() const { return {}; }
  // Of an intersection or union: its parts that look for words. Scores depend on this order.
  [[nodiscard]] virtual std::span<const Matcher* const> word_parts() const { return {}; }

  // The estimate() of one index with the keys of all shards. What affects scores is ordered by it.
  uint64_t overall_estimate = 0;
};
using Matchers = std::vector<std::unique_ptr<Matcher>>;

// `query` and `context` outlive it.
[[nodiscard]] std::unique_ptr<Matcher> make_matcher(const Query& query, QueryContext& context);

}  // namespace kvorum::search
