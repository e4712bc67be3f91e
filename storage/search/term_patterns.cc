#include "storage/search/term_patterns.h"

#include <algorithm>
#include <numeric>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "storage/search/unicode.h"

namespace kvorum::search {
namespace {

// Takes one letter of the text, if the beginning of the pattern stands for it.
bool take_match(std::string_view& pattern, std::string_view& text) {
  if (pattern.empty()) return false;
  const size_t escape = pattern[0] == '\\' && pattern.size() > 1 ? 1 : 0;
  const bool any = pattern[0] == '?';
  if (!any && pattern[escape] != text[0]) return false;
  text.remove_prefix(any ? first_letter_bytes(text) : 1);
  pattern.remove_prefix(1 + escape);
  return true;
}

// After a mismatch only the last star has to take more.
bool matches_wildcard(std::string_view pattern, std::string_view text, QueryBudget& budget) {
  std::optional<std::pair<std::string_view, std::string_view>> after_star;
  while (!text.empty()) {
    if (!budget.spend()) return false;
    if (pattern.starts_with('*')) {
      pattern.remove_prefix(1);
      if (pattern.empty()) return true;
      after_star = {pattern, text};
    } else if (!take_match(pattern, text)) {
      if (!after_star.has_value()) return false;
      after_star->second.remove_prefix(first_letter_bytes(after_star->second));
      std::tie(pattern, text) = *after_star;
    }
  }
  return pattern.find_first_not_of('*') == std::string_view::npos;
}

// A byte that is no UTF-8 counts as a letter, but may also begin a longer letter in the next term.
bool is_stray_byte(std::string_view letter) {
  return letter.size() == 1 && static_cast<unsigned char>(letter[0]) >= 0x80;
}

}  // namespace

std::string fixed_prefix_of(std::string_view wildcard) {
  std::string prefix;
  for (; !wildcard.empty() && wildcard[0] != '*' && wildcard[0] != '?'; wildcard.remove_prefix(1)) {
    if (wildcard[0] == '\\' && wildcard.size() > 1) wildcard.remove_prefix(1);
    prefix += wildcard[0];
  }
  return prefix;
}

// Compares terms with a fuzzy word by Levenshtein's distance, a row for each letter of the term.
class PatternScan::FuzzyWord {
 public:
  explicit FuzzyWord(const TermPattern& pattern)
      : most_edits_(pattern.distance),
        allows_swaps_(pattern.allows_swaps),
        is_prefix_(pattern.is_prefix) {
    for (std::string_view text = pattern.text; !text.empty();
         text.remove_prefix(letters_.back().size()))
      letters_.push_back(text.substr(0, first_letter_bytes(text)));
    row_.resize(letters_.size() + 1);
    earlier_row_ = next_row_ = row_;
    has_stray_byte_ = std::ranges::any_of(letters_, is_stray_byte);
  }

  bool is_near(std::string_view term, QueryBudget& budget) {
    next_viable_.clear();
    std::ranges::iota(row_, 0);
    last_letter_ = {};
    if (is_prefix_ && row_.back() <= most_edits_) return !term.empty();
    bool may_skip = !has_stray_byte_;
    for (size_t at = 0; at < term.size() && budget.spend(1 + letters_.size() / 8);) {
      const std::string_view letter = term.substr(at, first_letter_bytes(term.substr(at)));
      may_skip = may_skip && !is_stray_byte(letter);
      if (!add_letter(letter)) {
        if (may_skip) find_next_viable(term.substr(0, at), letter);
        return false;
      }
      if (is_prefix_ && row_.back() <= most_edits_) return true;
      at += letter.size();
    }
    return !term.empty() && row_.back() <= most_edits_;
  }
  // No term between the last one and this text is near. Empty: that is not known.
  [[nodiscard]] const std::string& next_viable() const { return next_viable_; }

 private:
  // False, without a change, if no term that goes on with this letter is near.
  bool add_letter(std::string_view letter) {
    int least = next_row_[0] = row_[0] + 1;
    for (size_t i = 1; i < row_.size(); ++i) {
      const std::string_view own = letters_[i - 1];
      const int replacing = row_[i - 1] + (own[0] == letter[0] && own == letter ? 0 : 1);
      next_row_[i] = std::min({replacing, row_[i] + 1, next_row_[i - 1] + 1});
      if (allows_swaps_ && i > 1 && own == last_letter_ && letters_[i - 2] == letter)
        next_row_[i] = std::min(next_row_[i], earlier_row_[i - 2] + 1);
      least = std::min(least, next_row_[i]);
    }
    if (least > most_edits_) return false;
    std::swap(earlier_row_, row_);
    std::swap(row_, next_row_);
    last_letter_ = letter;
    return true;
  }

  // All edits are used up after `beginning`, so only the word's own letters can follow it.
  void find_next_viable(std::string_view beginning, std::string_view failed_letter) {
    std::string_view next = "\xff";  // after all letters
    for (size_t i = 0; i < letters_.size(); ++i) {
      if (row_[i] <= most_edits_ && letters_[i] > failed_letter) next = std::min(next, letters_[i]);
    }
    next_viable_.assign(beginning).append(next);
  }

  const int most_edits_;
  const bool allows_swaps_, is_prefix_;
  std::vector<std::string_view> letters_;
  bool has_stray_byte_ = false;
  std::vector<int> earlier_row_, row_, next_row_;  // the distances from each beginning of the word
  std::string_view last_letter_;                   // of the term, which has led to row_
  std::string next_viable_;
};

PatternScan::PatternScan(const TermPattern& pattern)
    : pattern_(pattern),
      fuzzy_(pattern.kind == TermPattern::Kind::kFuzzy ? std::make_unique<FuzzyWord>(pattern)
                                                       : nullptr),
      prefix_(fuzzy_ == nullptr ? fixed_prefix_of(pattern.text) : std::string()),
      next_(prefix_) {}

PatternScan::~PatternScan() = default;

bool PatternScan::matches(std::string_view term, QueryBudget& budget) {
  return fuzzy_ != nullptr ? fuzzy_->is_near(term, budget)
                           : matches_wildcard(pattern_.text, term, budget);
}

bool PatternScan::proceed(const TermColumn& column, bool may_pause, QueryBudget& budget,
                          absl::FunctionRef<void(TermNumber)> visit) {
  return proceed(
      [&](std::string_view first, TermColumn::VisitTerm each) { column.visit_from(first, each); },
      may_pause, budget, [&](std::string_view, TermNumber number) { visit(number); });
}

bool PatternScan::proceed(SortedTerms terms, bool may_pause, QueryBudget& budget,
                          absl::FunctionRef<void(std::string_view, TermNumber)> visit) {
  // A search from the dictionary's root takes as long as passing over so many terms.
  constexpr int kTermsPerSearch = 24;
  const auto must_stop = [&] { return may_pause ? budget.must_pause() : !budget.status().ok(); };
  while (!is_done_ && !must_stop()) {
    is_done_ = true;
    const auto stop_before = [this](std::string_view term) {
      next_ = term;
      return is_done_ = false;
    };
    std::string_view viable;
    int passed = 0;
    terms(std::string(next_), [&](std::string_view term, TermNumber number) {
      if (term < viable) return ++passed < kTermsPerSearch || stop_before(viable);
      if (!term.starts_with(prefix_)) return false;
      if (must_stop()) return stop_before(term);
      passed = 0;
      if (matches(term, budget)) visit(term, number);
      if (fuzzy_ != nullptr) viable = fuzzy_->next_viable();
      budget.spend();
      return true;
    });
    budget.spend(kTreeSteps);
  }
  return is_done_;
}

}  // namespace kvorum::search
