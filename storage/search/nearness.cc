#include "storage/search/nearness.h"

#include <algorithm>
#include <cmath>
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

// The result points into `positions`, which has a list for each part.
PositionLists find_positions(DocumentNumber document, WordParts parts, QueryContext& context,
                             std::vector<std::vector<Position>>& positions) {
  for (std::vector<Position>& each : positions) each.clear();
  const Definition& definition = context.index.definition();
  const IndexedValue stored = context.values.value_of(document);
  const Document& indexed = context.index.documents()[document];
  Position position = 0;
  for (const Field& field : definition.fields) {
    if (field.bit == 0 || !indexed.has_indexed(field.number)) continue;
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
  PositionLists places;
  for (const std::vector<Position>& each : positions) {
    if (!each.empty()) places.emplace_back(each);
  }
  return places;
}

}  // namespace

void keep_near(Hits& hits, WordParts parts, Nearness nearness, QueryContext& context) {
  if (parts.size() < 2) return;
  std::vector<std::vector<Position>> positions(parts.size());
  std::erase_if(hits, [&](const Hit& hit) {
    return !context.budget.spend(positions.size()) ||
           !is_near(find_positions(hit.document, parts, context, positions), nearness,
                    context.budget);
  });
}

double distance_of_words(DocumentNumber document, WordParts parts, QueryContext& context) {
  if (parts.size() < 2 || !context.budget.spend(parts.size())) return 1;
  std::vector<std::vector<Position>> positions(parts.size());
  const PositionLists places = find_positions(document, parts, context, positions);
  double squares = 0;
  for (size_t i = 1; i < places.size(); ++i)
    squares += std::pow(least_span({places[i - 1], places[i]}, context.budget), 2);
  return std::max(1.0, std::floor(std::sqrt(squares)));
}

}  // namespace kvorum::search
