#include "storage/search/parts/merger.h"

#include <algorithm>
#include <deque>
#include <functional>
#include <ranges>
#include <utility>

namespace kvorum::search {
namespace {

// Ties go by the part. So the first n rows depend only on the first n of each part, and the pages
// of a search fit together.
class Merger final : public aggregate::Stage {
 public:
  Merger(PartRows& rows, Merging merging, aggregate::Run& run)
      : rows_(rows),
        merging_(std::move(merging)),
        budget_(run.budget),
        heads_(rows.parts()),
        without_head_(std::from_range, std::views::iota(size_t{0}, rows.parts())) {
    run.set_total(std::min(rows.total(), merging_.most_rows));
  }

  Pull next(aggregate::Row& row) override {
    if (given_ == merging_.most_rows) return Pull::kEnd;
    const auto later = std::bind_front(&Merger::comes_later, this);
    for (; !without_head_.empty(); without_head_.pop_back()) {
      const size_t part = without_head_.back();
      const Pull pull = rows_.next(part, merging_.row_size, heads_[part]);
      if (pull == Pull::kPause) return pull;
      if (pull == Pull::kEnd) continue;
      heap_.push_back(part);
      std::ranges::push_heap(heap_, later);
    }
    if (heap_.empty()) return Pull::kEnd;
    budget_.spend(kStepsPerLookup);
    std::ranges::pop_heap(heap_, later);
    row.swap(heads_[heap_.back()]);
    without_head_.push_back(heap_.back());
    heap_.pop_back();
    ++given_;
    return Pull::kItem;
  }

 private:
  bool comes_later(size_t a, size_t b) const {
    const std::weak_ordering order = compare_rows(merging_.keys, heads_[a], heads_[b]);
    return std::is_neq(order) ? std::is_gt(order) : a > b;
  }

  PartRows& rows_;
  const Merging merging_;
  QueryBudget& budget_;
  std::vector<aggregate::Row> heads_;        // the next row of each part
  std::vector<size_t> heap_, without_head_;  // the parts that have not ended
  uint64_t given_ = 0;
};

class ScoreDivider final : public aggregate::Stage {
 public:
  ScoreDivider(ScoreDivision division, aggregate::Stage& input, QueryBudget& budget)
      : division_(std::move(division)), input_(input), budget_(budget) {}

  Pull next(aggregate::Row& row) override {
    const Pull pull = division_.best.has_value() ? input_.next(row) : next_of_all(row);
    if (pull != Pull::kItem) return pull;
    const double best = division_.best.value_or(best_of_rows_);
    const Value quotient = Value::of_number(score_of(row) / (best == 0 ? 1 : best));
    for (const aggregate::Slot slot : division_.quotients) row[slot] = quotient;
    return pull;
  }
  void release(aggregate::ReleaseSlice& slice) override {
    for (; !all_.empty() && !slice.is_over(); all_.pop_back()) slice.count(all_.back().size());
  }

 private:
  double score_of(const aggregate::Row& row) const {
    return number_in(row[division_.score]).value_or(0);
  }

  Pull next_of_all(aggregate::Row& row) {
    while (!has_seen_all_) {
      const Pull pull = input_.next(row);
      if (pull == Pull::kItem && budget_.may_allocate(aggregate::bytes_of(row))) {
        best_of_rows_ = std::max(best_of_rows_, score_of(row));
        all_.push_back(std::move(row));
      }
      has_seen_all_ = pull == Pull::kEnd;
      if (pull == Pull::kPause || budget_.must_pause()) return Pull::kPause;
    }
    if (all_.empty()) return Pull::kEnd;
    row = std::move(all_.front());
    all_.pop_front();
    return Pull::kItem;
  }

  const ScoreDivision division_;
  aggregate::Stage& input_;
  QueryBudget& budget_;
  std::deque<aggregate::Row> all_;
  double best_of_rows_ = 0;
  bool has_seen_all_ = false;
};

}  // namespace

std::unique_ptr<aggregate::Stage> make_merger(PartRows& rows, Merging merging,
                                              aggregate::Run& run) {
  return std::make_unique<Merger>(rows, std::move(merging), run);
}

std::unique_ptr<aggregate::Stage> make_score_divider(ScoreDivision division,
                                                     aggregate::Stage& input, aggregate::Run& run) {
  return std::make_unique<ScoreDivider>(std::move(division), input, run.budget);
}

}  // namespace kvorum::search
