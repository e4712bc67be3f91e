#include "storage/search/hybrid/fusion.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <memory>
#include <utility>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"

namespace kvorum::search {
namespace {

using aggregate::Load;

bool is_result_of_fusion(const Load& load) {
  return load.source == Load::Source::kScore || load.source == Load::Source::kDistance;
}

// 1 for the same vector, and less for one that is further away. For IP and COSINE the distance is
// 1 minus the product.
double similarity_at(double distance, Metric metric) {
  return metric == Metric::kL2 ? 1 / (1 + distance) : 1 - distance / 2;
}

class Sides final : public aggregate::Stage {
 public:
  Sides(const HybridPlan& plan, Search& text, Search& vector, aggregate::Run& run)
      : loads_(plan.rows.steps.loads) {
    const SideSlots slots(plan);
    std::erase_if(loads_, is_result_of_fusion);
    loads_.push_back({Load::Source::kKey, slots.key});
    text_ = make_ranked_loader(loads_, slots.rank.stamp, text, run);
    vector_ = make_ranked_loader(loads_, slots.rank.stamp, vector, run);
  }

  Pull next(aggregate::Row& row) override {
    if (text_ != nullptr) {
      if (const Pull pull = text_->next(row); pull != Pull::kEnd) return pull;
      text_ = nullptr;
    }
    return vector_->next(row);
  }

 private:
  std::vector<Load> loads_;
  std::unique_ptr<aggregate::Stage> text_, vector_;
};

// A key that at least one of the searches has found.
struct FusedCandidate {
  aggregate::Row row;
  double text_score = NAN, similarity = NAN;  // NaN: that search has not found it
  double combined = 0;
};

class Fuser final : public aggregate::Stage {
 public:
  Fuser(const HybridPlan& plan, aggregate::Stage& input, aggregate::Run& run)
      : plan_(plan),
        slots_(plan),
        metric_(plan.vector.distances.front()->field->vector.metric),
        input_(input),
        run_(run),
        ranked_(ComesBefore{{{{slots_.rank.stamp}, {slots_.key}}}}) {}

  Pull next(aggregate::Row& row) override;
  void release(aggregate::ReleaseSlice& slice) override {
    for (; !collected_.empty() && !slice.is_over(); slice.count(slots_.rank.row_size))
      collected_.erase(collected_.begin());
    for (; !ranked_.empty() && !slice.is_over(); slice.count(slots_.rank.row_size))
      ranked_.erase(ranked_.begin());
  }

 private:
  struct ComesBefore {
    bool operator()(const FusedCandidate& a, const FusedCandidate& b) const {
      if (a.combined != b.combined) return a.combined > b.combined;
      return std::is_lt(compare_rows(ties, a.row, b.row));
    }

    std::array<aggregate::SortKey, 2> ties;
  };

  // These two return false if they have paused.
  bool collect();
  bool rank_candidates();
  void add(aggregate::Row& row);
  void fill_in_scores(const FusedCandidate& candidate, aggregate::Row& row) const;

  const HybridPlan& plan_;
  const SideSlots slots_;
  const Metric metric_;
  aggregate::Stage& input_;
  aggregate::Run& run_;
  uint64_t text_rows_ = 0, vector_rows_ = 0;
  double text_divisor_ = 1;
  bool has_seen_all_ = false;
  absl::btree_map<std::string, FusedCandidate> collected_;  // by key
  absl::btree_set<FusedCandidate, ComesBefore> ranked_;
};

Pull Fuser::next(aggregate::Row& row) {
  if (!collect() || !rank_candidates() || run_.budget.must_pause()) return Pull::kPause;
  if (ranked_.empty()) return Pull::kEnd;
  run_.budget.spend(kTreeSteps);
  FusedCandidate first = std::move(ranked_.extract(ranked_.begin()).value());
  row = std::move(first.row);
  fill_in_scores(first, row);
  return Pull::kItem;
}

bool Fuser::collect() {
  for (aggregate::Row row; !has_seen_all_;) {
    const Pull pull = input_.next(row);
    if (pull == Pull::kItem) add(row);
    has_seen_all_ = pull == Pull::kEnd;
    if (has_seen_all_) run_.set_total(collected_.size());
    if (pull == Pull::kPause || run_.budget.must_pause()) return false;
  }
  return true;
}

void Fuser::add(aggregate::Row& row) {
  const Fusion& fusion = plan_.fusion;
  const std::optional<double> score = number_in(row[slots_.rank.score]);
  const double distance = number_in(row[slots_.rank.distance]).value_or(NAN);
  const uint64_t rank = ++(score.has_value() ? text_rows_ : vector_rows_);
  const bool is_of_nearest = !score.has_value() && plan_.vector.nearest != nullptr;
  if (rank > (is_of_nearest ? plan_.vector.nearest->count : fusion.window)) return;
  run_.budget.spend(kTreeSteps);
  if (!run_.budget.may_allocate(sizeof(FusedCandidate) + aggregate::bytes_of(row))) return;
  const auto [place, is_new] = collected_.try_emplace(text_of(row[slots_.key]));
  FusedCandidate& candidate = place->second;
  if (is_new) candidate.row = std::move(row);
  double weighted = 0;
  if (score.has_value()) {
    if (rank == 1 && plan_.text.scoring == Scoring::kBm25StdNorm && *score > 0)
      text_divisor_ = *score;
    candidate.text_score = *score / text_divisor_;
    weighted = fusion.text_weight * candidate.text_score;
  } else {
    candidate.similarity = similarity_at(distance, metric_);
    weighted = fusion.vector_weight * candidate.similarity;
  }
  candidate.combined += fusion.method == Fusion::Method::kLinear
                            ? weighted
                            : 1 / (fusion.rank_constant + static_cast<double>(rank));
  // Infinite scores can give NaN, which has no place in an order.
  if (std::isnan(candidate.combined)) candidate.combined = 0;
}

bool Fuser::rank_candidates() {
  while (!collected_.empty()) {
    if (run_.budget.must_pause()) return false;
    run_.budget.spend(2 * kTreeSteps);
    ranked_.insert(std::move(collected_.begin()->second));
    collected_.erase(collected_.begin());
  }
  return true;
}

void Fuser::fill_in_scores(const FusedCandidate& candidate, aggregate::Row& row) const {
  // In the order of HybridScore.
  const std::array scores = {candidate.text_score, candidate.similarity, candidate.combined};
  for (const Load& load : plan_.rows.steps.loads) {
    if (!is_result_of_fusion(load)) continue;
    const double score = load.source == Load::Source::kScore
                             ? candidate.combined
                             : scores[std::to_underlying(plan_.yields[load.distance])];
    row[load.slot] = Value::of_number_or_missing(score);
  }
}

}  // namespace

Selection text_selection_for(const HybridPlan& plan) {
  return {.by_score = true, .count = plan.fusion.window, .with_scores = true};
}

Selection vector_selection_for(const HybridPlan& plan) {
  return {.sort_distance = size_t{0}, .count = plan.fusion.window};
}

void add_sides(const HybridPlan& plan, Search& text, Search& vector, Pipeline& pipeline) {
  pipeline.add(std::make_unique<Sides>(plan, text, vector, pipeline.run()));
}

void add_fusion_and_steps(const HybridPlan& plan, Pipeline& pipeline) {
  pipeline.add(std::make_unique<Fuser>(plan, pipeline.last(), pipeline.run()));
  pipeline.add_steps(plan.rows.steps.in_order);
}

}  // namespace kvorum::search
