// Evaluates a query. Each part of it becomes a matcher, which can list all its documents or pick
// them from given ones. An intersection lists only its rarest part, so a selective query takes
// little time in a large index. Valid until the index changes. Belongs to the node's loop.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "storage/search/index.h"
#include "storage/search/query.h"
#include "storage/search/query_budget.h"

namespace kvorum::search {

struct Hit {
  DocumentNumber document = 0;
  double score = 0;
};
// By rising document, without repeats.
using Hits = std::vector<Hit>;

// The value of an indexed key, without fields that have expired.
using FindValue = absl::FunctionRef<IndexedValue(std::string_view key)>;

struct QueryContext {
  // The value of a document's key. REQUIRES: the index is up to date for that key.
  [[nodiscard]] IndexedValue value_of(DocumentNumber document) const;
  // False, and nothing is reserved, if the budget is spent.
  bool reserve(Hits& hits, uint64_t count) const;

  const Index& index;
  FindValue find_value;
  Stemmer& stemmer;  // of the query's language
  QueryBudget& budget;
  size_t expansions = 0;
};

class Matcher {
 public:
  virtual ~Matcher() = default;

  // No more documents than this match.
  [[nodiscard]] virtual uint64_t estimate() const = 0;
  [[nodiscard]] virtual Hits all() = 0;
  // Those of the candidates that match, with the scores of this matcher alone.
  [[nodiscard]] virtual Hits among(const Hits& candidates) = 0;

  // For phrases: whether it looks for words at all, and for this one.
  [[nodiscard]] virtual bool is_of_words() const { return false; }
  [[nodiscard]] virtual bool has_word(std::string_view /*word*/, const Field& /*field*/) const {
    return false;
  }
};
using Matchers = std::vector<std::unique_ptr<Matcher>>;

// `query` and `context` outlive it.
[[nodiscard]] std::unique_ptr<Matcher> make_matcher(const Query& query, QueryContext& context);

// --- For matchers.
// The hits whose documents are among the candidates.
[[nodiscard]] Hits only_among(Hits hits, const Hits& candidates);
// Sorts any hits, and joins those of one document.
enum class Joining : uint8_t { kSum, kBest };
void sort_and_join(Hits& hits, Joining joining, QueryBudget& budget);

}  // namespace kvorum::search
