#include "storage/search/term_listing.h"

#include <iterator>
#include <optional>
#include <string_view>

namespace kvorum::search {

TermListing::TermListing(Index& index, const TermColumn& column, QueryBudget& budget)
    : IndexReader(budget), column_(column) {
  start_reading(index.readers());
  if (index.documents().hidden().size() == 0) return;
  column.visit_from({}, [&](std::string_view, TermNumber term) {
    if (index.count_shown(column.postings(term), /*enough=*/1) == 0) left_out_.add(term);
    return budget.spend(kStepsPerLookup);
  });
}

void TermListing::term_added(const TermColumn& column, TermNumber term) {
  if (&column == &column_) left_out_.add(term);
}

void TermListing::term_goes(const TermColumn& column, TermNumber term) {
  if (&column != &column_ || left_out_.has(term)) return;
  const std::string_view text = column.text_of(term);
  if (text >= next_ && budget_.may_allocate(sizeof(std::string) + text.size())) gone_.emplace(text);
}

bool TermListing::proceed(VisitText visit) {
  // These two return false at a pause.
  const auto may_reach = [this](std::string_view term) {
    if (budget_.must_pause()) next_ = term;
    return !budget_.must_pause();
  };
  const auto visit_gone_before = [&](std::optional<std::string_view> end) {
    for (; !gone_.empty() && (!end.has_value() || *gone_.begin() < *end);
         gone_.erase(gone_.begin())) {
      if (!may_reach(*gone_.begin())) return false;
      visit(*gone_.begin());
    }
    return true;
  };
  bool goes_on = true;
  column_.visit_from(std::string(next_), [&](std::string_view term, TermNumber number) {
    goes_on = visit_gone_before(term) && may_reach(term);
    if (goes_on && budget_.spend() && !left_out_.has(number)) visit(term);
    return goes_on;
  });
  if (!goes_on || !visit_gone_before(std::nullopt)) return false;
  stop_reading();
  return true;
}

bool TermListing::release() {
  constexpr size_t kTerms = 512;
  stop_reading();
  for (size_t i = 0; i < kTerms && !gone_.empty(); ++i) gone_.erase(std::prev(gone_.end()));
  return !gone_.empty();
}

}  // namespace kvorum::search
