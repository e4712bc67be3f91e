#include "storage/search/expansions.h"

#include <algorithm>
#include <span>

#include "base/text.h"
#include "storage/search/limits.h"

namespace kvorum::search {

const TermColumn& column_of(const Query& query, const Index& index) {
  return query.kind == Query::Kind::kWord  ? index.words()
         : query.kind == Query::Kind::kTag ? index.tags(*query.field)
                                           : index.missing_fields();
}

bool has_too_many_completions(const Query& query, const Index& index) {
  if (query.origin != Query::Origin::kExpansion || query.kind != Query::Kind::kWord) return false;
  const TermPattern& pattern = query.terms.front();
  const bool is_wildcard = pattern.kind == TermPattern::Kind::kWildcard;
  return (is_wildcard || pattern.is_prefix) &&
         index.words().count_with_prefix(is_wildcard ? fixed_prefix_of(pattern.text)
                                                     : pattern.text) > kMaxCompletions;
}

absl::Status too_many_expansions() {
  return absl::OutOfRangeError(base::concat("ERR the patterns of a query may match at most ",
                                            kMaxExpansions, " words and tags"));
}

Expansions::Expansions(Index& index, QueryBudget& budget) : IndexReader(budget), index_(index) {
  start_reading(index.readers());
}

void Expansions::add_patterns(const Query& query) {
  for (const Query& child : query.children) add_patterns(child);
  if (has_too_many_completions(query, index_)) return;
  for (const TermPattern& pattern : query.terms) {
    if (!pattern.is_expanded()) continue;
    const auto [known, is_new] = columns_[&column_of(query, index_)].patterns.try_emplace(pattern);
    if (is_new) known->second.scan.emplace(known->first);
  }
}

void Expansions::term_added(const TermColumn& column, TermNumber term) {
  const auto own = columns_.find(&column);
  if (own == columns_.end()) return;
  own->second.additions.push_back(term);
  own->second.added.add(term);
}

bool Expansions::proceed() {
  for (auto& [column, own] : columns_) {
    for (auto& [pattern, expansion] : own.patterns) {
      const bool is_scanned =
          expansion.scan->proceed(*column, /*may_pause=*/true, budget_, [&](TermNumber term) {
            expansion.terms.push_back(term);
            budget_.may_allocate(2 * sizeof(term));
            // A search box drops too many corrections instead of failing (term_matcher.cc).
            if (!pattern.is_prefix && own.matched.add(term)) ++scanned_matches_;
            if (scanned_matches_ > kMaxExpansions) budget_.fail(too_many_expansions());
          });
      if (!is_scanned) return false;
    }
  }
  for (auto& [column, own] : columns_) {
    for (auto& [pattern, expansion] : own.patterns) {
      for (size_t& next = expansion.compared_additions; next < own.additions.size(); ++next) {
        if (!budget_.spend(kStepsPerLookup) || budget_.must_pause()) return false;
        const TermNumber term = own.additions[next];
        if (column->has(term) && expansion.scan->matches(column->text_of(term), budget_))
          expansion.terms.push_back(term);
      }
    }
  }
  return true;
}

bool Expansions::add_terms(const TermColumn& column, const TermPattern& pattern,
                           QueryBudget& of_search, TermSet& terms) {
  const auto own = columns_.find(&column);
  if (own == columns_.end() || !own->second.patterns.contains(pattern)) return false;
  Expansion& expansion = own->second.patterns.at(pattern);
  const auto add_if_it_still_matches = [&](TermNumber term) {
    if (of_search.spend() && column.has(term) &&
        (!own->second.added.has(term) ||
         expansion.scan->matches(column.text_of(term), of_search))) {
      terms.add(term);
    }
  };
  std::ranges::for_each(expansion.terms, add_if_it_still_matches);
  std::ranges::for_each(std::span(own->second.additions).subspan(expansion.compared_additions),
                        add_if_it_still_matches);
  return true;
}

}  // namespace kvorum::search
