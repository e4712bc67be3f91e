#include "storage/search/term_patterns.h"

#include <algorithm>
#include <numeric>
#include <utility>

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

}  // namespace

TermFilter::TermFilter(const TermPattern& pattern) : pattern_(pattern) {
  std::string_view text = pattern.text;
  if (pattern.kind == TermPattern::Kind::kFuzzy) {
    for (; !text.empty(); text.remove_prefix(letters_.back().size()))
      letters_.push_back(text.substr(0, first_letter_bytes(text)));
    return;
  }
  for (; !text.empty() && text[0] != '*' && text[0] != '?'; text.remove_prefix(1)) {
    if (text[0] == '\\' && text.size() > 1) text.remove_prefix(1);
    prefix_ += text[0];
  }
}

bool TermFilter::passes(std::string_view term, QueryBudget& budget) {
  budget.spend(letters_.size() * std::min(letters_.size(), term.size()) / 8);
  return pattern_.kind == TermPattern::Kind::kFuzzy ? is_near(term)
                                                    : matches_wildcard(pattern_.text, term, budget);
}

// Levenshtein's distance, a row for each letter of the term.
bool TermFilter::is_near(std::string_view term) {
  if (term.empty()) return false;
  distances_.resize(letters_.size() + 1);
  std::iota(distances_.begin(), distances_.end(), 0);
  while (!term.empty()) {
    const std::string_view letter = term.substr(0, first_letter_bytes(term));
    term.remove_prefix(letter.size());
    int diagonal = distances_[0]++;
    int least = distances_[0];
    for (size_t i = 1; i < distances_.size(); ++i) {
      const int replacing = diagonal + (letters_[i - 1] == letter ? 0 : 1);
      diagonal = distances_[i];
      distances_[i] = std::min({replacing, distances_[i] + 1, distances_[i - 1] + 1});
      least = std::min(least, distances_[i]);
    }
    if (least > pattern_.distance) return false;
  }
  return distances_.back() <= pattern_.distance;
}

}  // namespace kvorum::search
