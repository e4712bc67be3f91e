#include "storage/search/contenders.h"

#include <optional>

namespace kvorum::search {
namespace {

uint64_t rank_of_text(std::optional<std::string_view> text, bool descending) {
  return text.has_value() ? RankKey::of_text(*text, descending) : RankKey::kWithoutValue;
}

}  // namespace

uint64_t Contenders::age_key(storage::Hlc stamp) const {
  // In these orders, equal RankKey values need not be a tie, so age must not decide between them.
  if (order_.by == Order::By::kText || order_.by == Order::By::kDistance) return 0;
  return order_.descending ? ~stamp.value() : stamp.value();
}

RankKey Contenders::key_of(const Result& result) const {
  using enum Order::By;
  uint64_t value = 0;
  if (order_.by == kScore) value = RankKey::of_number(result.score, /*descending=*/true);
  if (order_.by == kNumber) value = RankKey::of_number(result.sort_number, order_.descending);
  if (order_.by == kText) value = rank_of_text(result.more->sort_text, order_.descending);
  return {value, age_key(result.stamp)};
}

template <class ValueOf>
std::span<const Contenders::Contender> Contenders::pick_by(const DocumentPage& matches, RankKey bar,
                                                           uint64_t wanted, ValueOf value_of) {
  kept_.clear();
  matches.for_each([&, &documents = context_.index.documents()](DocumentNumber document) {
    const uint64_t value = value_of(document);
    if (value > bar.value) return;
    if (const RankKey key = {value, age_key(documents.stamp_of(document))}; key <= bar)
      kept_.push_back({key, document});
  });
  if (kept_.size() / 2 <= wanted) return kept_;
  const auto last = kept_.begin() + static_cast<ptrdiff_t>(wanted - 1);
  std::ranges::nth_element(kept_, last, {}, &Contender::key);
  std::erase_if(kept_, [key = last->key](const Contender& each) { return each.key > key; });
  return kept_;
}

std::span<const Contenders::Contender> Contenders::pick(const DocumentPage& matches,
                                                        PageScores* scores, const Result* last,
                                                        uint64_t wanted) {
  using enum Order::By;
  const RankKey bar = last == nullptr ? RankKey() : key_of(*last);
  if (order_.by == kScore) {
    // The distance of the words moves a score towards 0, so then only the best case is known.
    const bool is_exact = !context_.scorer.divides_by_distance();
    return pick_by(matches, bar, is_exact ? wanted : UINT64_MAX, [&](DocumentNumber each) {
      const double score = context_.scorer.of_document(each, (*scores)[each]);
      return RankKey::of_number(is_exact ? score : std::max(score, 0.0), /*descending=*/true);
    });
  }
  if (order_.by == kNumber) {
    const NumberColumn& column = context_.index.numbers(*sort_field_);
    return pick_by(matches, bar, wanted, [&](DocumentNumber each) {
      return RankKey::of_number(column.first_number_of(each), order_.descending);
    });
  }
  if (order_.by == kText && sort_field_->sortable) {
    context_.budget.spend(4 * matches.size());
    return pick_by(matches, bar, wanted, [&](DocumentNumber each) {
      const std::string_view extract = context_.index.documents()[each].extract();
      return rank_of_text(sort_text_in(extract, sort_field_->number), order_.descending);
    });
  }
  return pick_by(matches, bar, wanted, [](DocumentNumber) { return uint64_t{0}; });
}

}  // namespace kvorum::search
