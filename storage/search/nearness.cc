#include "storage/search/nearness.h"

#include <algorithm>
#include <span>
#include <tuple>
#include <utility>
#include <vector>

namespace kvorum::search {
namespace {

using Position = int64_t;
// For each part, where it finds its words; rising, and not empty.
using PositionLists = std::vector<std::span<const Position>>;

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

void find_positions(DocumentNumber document, const std::vector<const Matcher*>& parts,
                    QueryContext& context, std::vector<std::vector<Position>>& positions) {
  const Definition& definition = context.index.definition();
  const IndexedValue stored = context.values.value_of(document);
  const Document& indexed = context.index.documents()[document];
  Position position = 0;
  for (const Field& field : definition.fields) {
    if (field.bit == 0 || !indexed.has_taken(definition.number_of(field))) continue;
    bool is_first = true;
    std::ignore = for_each_value(stored, field, [&](std::string_view value) {
      if (!std::exchange(is_first, false)) position += kGapBetweenValues - 1;
      for_each_word(value, [&](std::string_view word) {
        if (definition.stop_words.has(word) || !context.budget.spend(4 * parts.size())) return;
        ++position;
        for (size_t i = 0; i < parts.size(); ++i) {
          if (parts[i]->has_word(word, field)) positions[i].push_back(position);
        }
      });
    });
  }
}

}  // namespace

void keep_near(Hits& hits, const Matchers& parts, Nearness nearness, QueryContext& context) {
  std::vector<const Matcher*> of_words;
  for (const auto& part : parts) {
    if (part->is_of_words()) of_words.push_back(part.get());
  }
  if (of_words.size() < 2) return;
  std::vector<std::vector<Position>> positions(of_words.size());
  std::erase_if(hits, [&](const Hit& hit) {
    if (!context.budget.spend(positions.size())) return true;
    for (std::vector<Position>& each : positions) each.clear();
    find_positions(hit.document, of_words, context, positions);
    PositionLists places;
    for (const std::vector<Position>& each : positions) {
      if (!each.empty()) places.emplace_back(each);
    }
    return !is_near(places, nearness, context.budget);
  });
}

}  // namespace kvorum::search
