#include "storage/search/spell_check.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "storage/keyspace/keyspace.h"
#include "storage/search/errors.h"
#include "storage/search/folding.h"
#include "storage/search/matcher.h"
#include "storage/search/unicode.h"

namespace kvorum::search {
namespace {

// False also for the accented form of a word (folding.h), which would repeat the folded one.
bool is_correction_in(const Index& index, WordInFields word, QueryBudget& budget) {
  const std::string_view text = index.words().text_of(word.term);
  TextFields fields = word.fields;
  if (is_accented_form(text)) fields &= ~index.definition().folded_fields;
  if ((fields & index.definition().text_fields) == 0) return false;
  for (PostingList::Cursor cursor(index.words().postings(word.term), 0);
       !cursor.at_end() && budget.spend(); cursor.skip(1)) {
    const Posting posting = cursor.run().front();
    if (index.documents().hidden().has(posting.document)) continue;
    TextFields own = unsigned{posting.fields};
    if (!posting.has_occurrences()) {
      const TermCell words = index.documents()[posting.document].words();
      budget.spend(words.bytes.size() / 8);
      own = words.occurrences_of(word.term).fields;
    }
    if ((own & fields) != 0) return true;
  }
  return false;
}

}  // namespace

std::vector<UnknownWord> find_near_words(const SpellingRequest& request, const Index& index,
                                         QueryBudget& budget, Expansions* expansions) {
  std::vector<UnknownWord> all;
  QueryContext context{index, {}, budget, Scorer({}, index), expansions};
  for (const Query& query : request.unknown.query.children) {
    UnknownWord& unknown = all.emplace_back(query.terms.front().text);
    std::vector<WordInFields> near;
    make_matcher(query, context)->list_words(near);
    for (const WordInFields& each : near) {
      const std::string_view word = index.words().text_of(each.term);
      if (!budget.may_allocate(128 + word.size())) return all;
      unknown.near.emplace(word,
                           UnknownWord::Near{index.count_shown(index.words().postings(each.term)),
                                             is_correction_in(index, each, budget)});
    }
  }
  return all;
}

SpellCheck::SpellCheck(const SpellingRequest& request, const WordLists& dictionaries,
                       uint64_t hash_seed, QueryBudget& budget)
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
}

void SpellCheck::add(const UnknownWord& word, uint64_t documents) {
  std::string folded = Dictionary::folded_form(word.word);
  if (!budget_.status().ok() || is_excluded(folded)) return;
  Unknown& unknown = unknown_.emplace_back(
      word.word, TermPattern{TermPattern::Kind::kFuzzy, std::move(folded), request_.distance});
  for (const auto& [text, near] : word.near) {
    if (near.is_correction && budget_.may_allocate(128 + text.size()))
      unknown.corrections.emplace(
          text, static_cast<double>(near.documents) / static_cast<double>(documents));
  }
}

bool SpellCheck::is_excluded(std::string_view folded_word) const {
  bool found = false;
  for (size_t i = 0; i < request_.excluded.size() && !found; ++i) {
    budget_.spend(kTreeSteps);
    Dictionary(dictionaries_, request_.excluded[i])
        .visit_from(folded_word, [&](std::string_view folded, std::string_view) {
          found = folded == folded_word;
          return false;
        });
  }
  return found;
}

bool SpellCheck::search_dictionary(const Dictionary& dictionary, Unknown& unknown) {
  std::string_view current;
  const auto terms = [&](std::string_view first, TermColumn::VisitTerm visit) {
    dictionary.visit_from(first, [&](std::string_view folded, std::string_view written) {
      current = written;
      return visit(folded, 0);
    });
  };
  return scan_->proceed(
      terms, /*may_pause=*/true, budget_, [&](std::string_view folded, TermNumber) {
        if (++dictionary_words_ > kMaxExpansions) budget_.fail(too_many_expansions());
        if (budget_.may_allocate(128 + current.size()) && !unknown.corrections.contains(folded) &&
            !unknown.corrections.contains(to_lower(current)))
          unknown.corrections.emplace(current, 0);
      });
}

bool SpellCheck::proceed(Visit visit) {
  for (; !unknown_.empty(); unknown_.pop_front(), searched_dictionaries_ = dictionary_words_ = 0) {
    Unknown& unknown = unknown_.front();
    for (; searched_dictionaries_ < request_.included.size(); ++searched_dictionaries_) {
      if (!scan_.has_value()) scan_.emplace(unknown.folded);
      const Dictionary dictionary(dictionaries_, request_.included[searched_dictionaries_]);
      if (!search_dictionary(dictionary, unknown)) return false;
      scan_.reset();
    }
    if (budget_.must_pause()) return false;
    std::vector<Correction> corrections;
    for (const auto& [word, score] : unknown.corrections) corrections.push_back({word, score});
    std::ranges::stable_sort(corrections, std::greater(), &Correction::score);
    budget_.spend(kStepsPerLookup * (1 + corrections.size()));
    visit(unknown.word, corrections);
  }
  return true;
}

bool SpellCheck::release() {
  if (!unknown_.empty()) unknown_.pop_back();
  return !unknown_.empty();
}

}  // namespace kvorum::search
