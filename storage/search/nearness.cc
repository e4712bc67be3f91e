#include "storage/search/nearness.h"

#include <algorithm>
#include <cmath>
#include <span>
#include <utility>
#include <vector>

#include "base/prefetch.h"
#include "storage/search/folding.h"

namespace kvorum::search {
namespace {

using Position = WordPositions::Position;
using PositionLists = WordPositions::Lists;

// Between the values of an array. As in Redis, there is none between fields.
constexpr Position kGapBetweenValues = 100;

// The least distance from the first word to the last one, if each comes after the one before.
std::optional<Position> least_span_in_order(PositionLists places) {
  std::optional<Position> least;
  for (const Position first : places.front()) {
    Position last = first;
    for (std::span<const Position>& part : std::span(places).subspan(1)) {
      while (!part.empty() && part.front() <= last) part = part.subspan(1);
      if (part.empty()) return least;
      last = part.front();
    }
    least = std::min(least.value_or(last - first), last - first);
  }
  return least;
}

Position least_span(PositionLists places, QueryBudget& budget) {
  const auto front = [](std::span<const Position> part) { return part.front(); };
  Position least = INT64_MAX;
  while (budget.spend(places.size())) {
    const auto [first, last] = std::ranges::minmax_element(places, {}, front);
    least = std::min(least, last->front() - first->front());
    *first = first->subspan(1);
    if (first->empty()) break;
  }
  return least;
}

bool is_near(const PositionLists& places, Nearness nearness, QueryBudget& budget) {
  if (places.size() < 2) return true;
  const std::optional<Position> span =
      nearness.in_order ? least_span_in_order(places) : least_span(places, budget);
  return span.has_value() &&
         (nearness.slop < 0 || *span - (std::ssize(places) - 1) <= nearness.slop);
}

void prefetch_words(TermCell words) {
  constexpr size_t kMostBytes = 1024;
  base::prefetch_bytes(words.bytes.data(), std::min(words.bytes.size(), kMostBytes));
}

}  // namespace

WordPositions::WordPositions(std::span<const Matcher* const> parts, QueryContext& context)
    : context_(context),
      empty_term_(context.index.words().find({}).value_or(kFirstValueMark)),
      positions_(parts.size()) {
  std::vector<WordInFields> words;
  bool follows_one_word = false;
  for (uint32_t part = 0; part < parts.size(); ++part, words.clear()) {
    parts[part]->list_words(words);
    if (!context.budget.may_allocate(2 * words.size() * sizeof(Wanted))) return;
    const bool is_one_word = words.size() == 1 && parts[part]->has_position();
    // In an extract, an accented form does not come directly after the word before it.
    if (is_one_word && follows_one_word && !pair_.has_value() &&
        (context.index.definition().folded_fields == 0 ||
         !is_accented_form(context.index.words().text_of(words.front().term))))
      pair_.emplace(wanted_.back().word.term, words.front().term);
    follows_one_word = is_one_word;
    for (const WordInFields& word : words) wanted_.push_back({word, part});
  }
  std::ranges::sort(wanted_, {}, [](const Wanted& each) { return each.word.term; });
  for (const Wanted& each : wanted_) may_be_wanted_.set(each.word.term % may_be_wanted_.size());
  may_be_wanted_.set(empty_term_ % may_be_wanted_.size());
}

WordPositions::Lists WordPositions::find_in(DocumentNumber document, TermCell words) {
  for (std::vector<Position>& each : positions_) each.clear();
  Position position = 0;
  uint32_t mark = 0;
  TextFields field = 0;
  context_.budget.spend(positions_.size() + words.bytes.size() / 4);
  words.for_each_entry([&](uint32_t entry) {
    if (entry == kFormMark) {
      --position;
    } else if (entry >= kFirstValueMark) {
      if (std::exchange(mark, entry) == entry) position += kGapBetweenValues - 1;
      field = occurrence_after(mark).fields;
    } else if (!may_be_wanted_[entry % may_be_wanted_.size()]) [[likely]] {
      ++position;
    } else if (entry != empty_term_) {
      add_position(document, entry, field, position++);
    }
  });
  Lists places;
  for (const std::vector<Position>& each : positions_) {
    if (!each.empty()) places.emplace_back(each);
  }
  return places;
}

void WordPositions::add_position(DocumentNumber document, TermNumber term, TextFields field,
                                 Position position) {
  auto wanted = std::ranges::lower_bound(wanted_, term, {},
                                         [](const Wanted& each) { return each.word.term; });
  for (; wanted != wanted_.end() && wanted->word.term == term && context_.budget.spend();
       ++wanted) {
    const std::optional<Language> language = wanted->word.language;
    if (language.has_value() && *language != context_.index.language_of(document)) continue;
    std::vector<Position>& found = positions_[wanted->part];
    if ((wanted->word.fields & field) != 0 && (found.empty() || found.back() != position))
      found.push_back(position);
  }
}

void WordPositions::keep_near(DocumentPage& documents, Nearness nearness) {
  constexpr size_t kAhead = 6;
  // A loop of its own, so that the reads of the documents overlap.
  absl::InlinedVector<TermCell, 32> cells;
  documents.for_each(
      [&](DocumentNumber each) { cells.push_back(context_.index.documents()[each].words()); });
  const bool needs_pair = nearness.in_order && nearness.slop == 0 && pair_.has_value();
  size_t next = 0, prefetched = 0;
  documents.keep_if([&](DocumentNumber document) {
    for (; prefetched < std::min(next + kAhead, cells.size()); ++prefetched)
      prefetch_words(cells[prefetched]);
    const TermCell words = cells[next++];
    return context_.budget.spend(kStepsPerLookup + words.bytes.size() / 64) &&
           (!needs_pair || words.may_have_pair(pair_->first, pair_->second)) &&
           is_near(find_in(document, words), nearness, context_.budget);
  });
}

double WordPositions::distance_in(DocumentNumber document) {
  if (positions_.size() < 2 || !context_.budget.spend()) return 1;
  const Lists places = find_in(document, context_.index.documents()[document].words());
  double squares = 0;
  for (size_t i = 1; i < places.size(); ++i)
    squares += std::pow(least_span({places[i - 1], places[i]}, context_.budget), 2);
  return std::max(1.0, std::floor(std::sqrt(squares)));
}

}  // namespace kvorum::search
