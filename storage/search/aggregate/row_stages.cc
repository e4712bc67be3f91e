// The stages that pass rows on: APPLY, FILTER, SORTBY and LIMIT.
#include <utility>

#include "absl/container/btree_set.h"
#include "storage/search/aggregate/stage.h"

namespace kvorum::search::aggregate {
namespace {

class Applier final : public Stage {
 public:
  Applier(const ApplyStep& step, Stage& input, QueryBudget& budget)
      : step_(step), input_(input), budget_(budget) {}

  Pull next(Row& row) override {
    const Pull pull = input_.next(row);
    if (pull == Pull::kItem) row[step_.slot] = evaluate(step_.expression, row, budget_);
    return pull;
  }

 private:
  const ApplyStep& step_;
  Stage& input_;
  QueryBudget& budget_;
};

class RowFilter final : public Stage {
 public:
  RowFilter(const FilterStep& step, Stage& input, Run& run)
      : step_(step), input_(input), run_(run) {}

  Pull next(Row& row) override {
    do {
      const Pull pull = input_.next(row);
      if (pull != Pull::kItem || is_true(evaluate(step_.condition, row, run_.budget))) return pull;
      ++run_.filtered_out;
    } while (!run_.budget.must_pause());
    return Pull::kPause;
  }

 private:
  const FilterStep& step_;
  Stage& input_;
  Run& run_;
};

// LIMIT alone. It asks for no more rows than it needs.
class Pager final : public Stage {
 public:
  Pager(const PageStep& step, Stage& input, QueryBudget& budget)
      : step_(step), input_(input), budget_(budget) {}

  Pull next(Row& row) override {
    while (seen_ < step_.offset + step_.count) {
      const Pull pull = input_.next(row);
      if (pull != Pull::kItem || ++seen_ > step_.offset) return pull;
      if (budget_.must_pause()) return Pull::kPause;
    }
    return Pull::kEnd;
  }

 private:
  const PageStep& step_;
  Stage& input_;
  QueryBudget& budget_;
  uint64_t seen_ = 0;
};

// Counts all rows, and keeps the first ones up to the end of its page.
class Sorter final : public Stage {
 public:
  Sorter(const PageStep& step, Stage& input, Run& run)
      : step_(step), input_(input), run_(run), kept_(ComesBefore{&step.keys}) {}

  Pull next(Row& row) override;
  void release(ReleaseSlice& slice) override {
    while (!kept_.empty() && !slice.is_over()) slice.count(1 + take_first().size());
  }

 private:
  struct Numbered {
    Row row;
    uint64_t number;
  };
  // As in Redis, ties follow the direction of the last key.
  struct ComesBefore {
    bool operator()(const Numbered& a, const Numbered& b) const {
      const std::weak_ordering order = compare_rows(*keys, a.row, b.row);
      if (std::is_neq(order)) return std::is_lt(order);
      return !keys->empty() && keys->back().descending ? a.number > b.number : a.number < b.number;
    }

    const std::vector<SortKey>* keys;
  };

  void add(Row& row);
  Row take_first() { return std::move(kept_.extract(kept_.begin()).value().row); }

  const PageStep& step_;
  Stage& input_;
  Run& run_;
  absl::btree_set<Numbered, ComesBefore> kept_;
  uint64_t seen_ = 0, taken_ = 0;
  bool has_seen_all_ = false;
};

Pull Sorter::next(Row& row) {
  while (!has_seen_all_) {
    const Pull pull = input_.next(row);
    if (pull == Pull::kItem) add(row);
    has_seen_all_ = pull == Pull::kEnd;
    if (has_seen_all_) run_.set_total(seen_);
    if (pull == Pull::kPause || run_.budget.must_pause()) return Pull::kPause;
  }
  while (!kept_.empty()) {
    row = take_first();
    run_.budget.spend(8 + row.size());
    if (++taken_ > step_.offset) return Pull::kItem;
    if (run_.budget.must_pause()) return Pull::kPause;
  }
  return Pull::kEnd;
}

void Sorter::add(Row& row) {
  Numbered added{std::move(row), seen_++};
  const bool is_full = kept_.size() == step_.offset + step_.count;
  if (is_full && (kept_.empty() || kept_.key_comp()(*kept_.rbegin(), added))) {
    row = std::move(added.row);  // its memory serves the next row
    return;
  }
  run_.budget.spend(2 * kTreeSteps);
  run_.budget.may_allocate(bytes_of(added.row));
  if (is_full) kept_.erase(std::prev(kept_.end()));
  kept_.insert(std::move(added));
}

}  // namespace

std::unique_ptr<Stage> make_stage(const ApplyStep& step, Stage& input, Run& run) {
  return std::make_unique<Applier>(step, input, run.budget);
}

std::unique_ptr<Stage> make_stage(const FilterStep& step, Stage& input, Run& run) {
  return std::make_unique<RowFilter>(step, input, run);
}

std::unique_ptr<Stage> make_stage(const PageStep& step, Stage& input, Run& run) {
  if (!step.sees_all_rows()) return std::make_unique<Pager>(step, input, run.budget);
  return std::make_unique<Sorter>(step, input, run);
}

}  // namespace kvorum::search::aggregate
