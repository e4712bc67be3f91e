#include "storage/search/results.h"

#include <algorithm>
#include <tuple>
#include <utility>

namespace kvorum::search {
namespace {

void find_sort_key(const Field& field, DocumentNumber number, const QueryContext& context,
                   Result& result) {
  const std::string_view extract = result.document->extract();
  const size_t at = context.index.definition().number_of(field);
  result.sort_key = {};
  if (field.type == FieldType::kNumeric) {
    const std::string_view cell = values_in(extract, at);
    if (!cell.empty()) result.sort_key = number_at(cell, 0);
  } else if (field.sortable) {
    if (const auto text = sort_text_in(extract, at)) result.sort_key = std::string(*text);
  } else {
    const IndexedValue stored = context.value_of(number);
    context.budget.spend(
        32 + (context.index.definition().is_on_json() ? stored.entry.value_bytes() / 16 : 0));
    std::ignore = for_each_value(stored, field, [&](std::string_view value) {
      if (result.sort_key.index() == 0) result.sort_key = std::string(value);
    });
  }
  if (const auto* text = std::get_if<std::string>(&result.sort_key))
    context.budget.may_allocate(text->size());
}

bool is_older(const Result& a, const Result& b) {
  if (a.document->stamp != b.document->stamp) return a.document->stamp < b.document->stamp;
  return a.document->key() < b.document->key();
}

struct ComesBefore {
  bool operator()(const Result& a, const Result& b) const {
    budget.spend();
    if (request.sort_by == nullptr) return a.score != b.score ? a.score > b.score : is_older(a, b);
    // Keys without a value come last, in both directions.
    if (a.sort_key.index() != b.sort_key.index()) return b.sort_key.index() == 0;
    const Result& first = request.descending ? b : a;
    const Result& second = request.descending ? a : b;
    const std::partial_ordering order = first.sort_key <=> second.sort_key;
    return std::is_neq(order) ? std::is_lt(order) : is_older(first, second);
  }

  const Request& request;
  QueryBudget& budget;
};

// The first `wanted` hits in the request's order.
std::vector<Result> best_of(const Hits& hits, size_t wanted, const Request& request,
                            const QueryContext& context) {
  const ComesBefore comes_before{request, context.budget};
  std::vector<Result> best;  // a heap, whose top is the last of them
  if (wanted == 0 || !context.budget.may_allocate(wanted * sizeof(Result))) return best;
  best.reserve(wanted);
  // Newer keys mostly have higher numbers, and DESC mostly puts them first. Scan backwards then, so
  // that few hits enter the heap.
  const bool backwards = request.descending;
  for (size_t i = 0; i < hits.size() && context.budget.spend(4); ++i) {
    const Hit& hit = hits[backwards ? hits.size() - 1 - i : i];
    Result result{.document = &context.index.documents()[hit.document]};
    result.score = hit.score * result.document->score;
    if (std::isnan(result.score)) result.score = 0;  // weights have overflowed
    if (request.sort_by != nullptr) find_sort_key(*request.sort_by, hit.document, context, result);
    if (best.size() == wanted) {
      if (!comes_before(result, best.front())) continue;
      std::ranges::pop_heap(best, comes_before);
      best.pop_back();
    }
    best.push_back(std::move(result));
    std::ranges::push_heap(best, comes_before);
  }
  if (context.budget.status().ok()) std::ranges::sort(best, comes_before);
  return best;
}

}  // namespace

absl::StatusOr<Results> find_results(const Request& request, const Index& index,
                                     FindValue find_value, QueryBudget& budget) {
  std::optional<Stemmer> other_stemmer;
  if (!request.language.empty()) other_stemmer.emplace(request.language);
  QueryContext context{index, find_value, other_stemmer ? *other_stemmer : index.stemmer(), budget};
  const Hits hits = make_matcher(request.query, context)->all();
  const size_t wanted = request.offset >= hits.size()
                            ? 0
                            : std::min<size_t>(request.offset + request.count, hits.size());
  Results results{hits.size(), best_of(hits, wanted, request, context)};
  if (!budget.status().ok()) return budget.status();
  const auto skipped = static_cast<ptrdiff_t>(std::min<size_t>(request.offset, wanted));
  results.page.erase(results.page.begin(), results.page.begin() + skipped);
  return results;
}

}  // namespace kvorum::search
