#include "storage/search/spell_check.h"

#include <algorithm>

#include "base/text.h"
#include "storage/keyspace/keyspace.h"
#include "storage/search/errors.h"
#include "storage/search/matcher.h"

namespace kvorum::search {

SpellCheck::SpellCheck(const SpellingRequest& request, const Index& index,
                       const WordLists& dictionaries, uint64_t hash_seed, QueryBudget& budget,
                       Expansions* expansions)
    : request_(request), budget_(budget) {
  for (const auto* names : {&request.included, &request.excluded}) {
    for (const std::string& name : *names) {
      if (Dictionary(dictionaries, name).size() == 0) {
        budget.fail(absl::NotFoundError(base::concat("Dict does not exist: ", excerpt(name))));
      } else if (copy_ == nullptr) {
        copy_ = storage::Keyspace::copy_of(*dictionaries.set());
      }
    }
  }
  dictionaries_ = WordLists(copy_.get(), hash_seed);
  QueryContext context{index, {}, budget, Scorer({}, index), expansions};
  for (const Query& query : request.unknown.query.children) {
    if (!budget.status().ok() || is_excluded(query.terms.front().text)) continue;
    Unknown& unknown = unknown_.emplace_back(query.terms.front());
    std::vector<WordInFields> near;
    make_matcher(query, context)->list_words(near);
    for (const auto& [fields, term] : near) {
      const std::string_view word = index.words().text_of(term);
      if (!budget.may_allocate(128 + word.size()) || !is_in_fields(index, term, fields)) continue;
      unknown.corrections.emplace(
          word, index.words().postings(term).size() / static_cast<double>(index.size()));
    }
  }
}

bool SpellCheck::is_excluded(std::string_view word) const {
  bool found = false;
  for (size_t i = 0; i < request_.excluded.size() && !found; ++i) {
    budget_.spend(kTreeSteps);
    Dictionary(dictionaries_, request_.excluded[i])
        .visit_from(word, [&](std::string_view lower, std::string_view) {
          found = lower == word;
          return false;
        });
  }
  return found;
}

bool SpellCheck::search_dictionary(const Dictionary& dictionary, Unknown& unknown) {
  std::string_view current;
  const auto terms = [&](std::string_view first, TermColumn::VisitTerm visit) {
    dictionary.visit_from(first, [&](std::string_view lower, std::string_view written) {
      current = written;
      return visit(lower, 0);
    });
  };
  return scan_->proceed(
      terms, /*may_pause=*/true, budget_, [&](std::string_view lower, TermNumber) {
        if (++dictionary_words_ > kMaxExpansions) budget_.fail(too_many_expansions());
        if (budget_.may_allocate(128 + current.size()) && !unknown.corrections.contains(lower))
          unknown.corrections.emplace(current, 0);
      });
}

bool SpellCheck::proceed(Visit visit) {
  for (; !unknown_.empty(); unknown_.pop_front(), searched_dictionaries_ = dictionary_words_ = 0) {
    Unknown& unknown = unknown_.front();
    for (; searched_dictionaries_ < request_.included.size(); ++searched_dictionaries_) {
      if (!scan_.has_value()) scan_.emplace(unknown.word);
      const Dictionary dictionary(dictionaries_, request_.included[searched_dictionaries_]);
      if (!search_dictionary(dictionary, unknown)) return false;
      scan_.reset();
    }
    if (budget_.must_pause()) return false;
    std::vector<Correction> corrections;
    for (const auto& [word, score] : unknown.corrections) corrections.push_back({word, score});
    std::ranges::stable_sort(corrections, std::greater(), &Correction::score);
    budget_.spend(kStepsPerLookup * (1 + corrections.size()));
    visit(unknown.word.text, corrections);
  }
  return true;
}

bool SpellCheck::release() {
  if (!unknown_.empty()) unknown_.pop_back();
  return !unknown_.empty();
}

}  // namespace kvorum::search
