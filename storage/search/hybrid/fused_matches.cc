#include "storage/search/hybrid/fused_matches.h"

#include <span>
#include <utility>

namespace kvorum::search {
namespace {

// 1 for the same vector, and less for one that is further away. For IP and COSINE the distance is
// 1 minus the product.
double similarity_at(double distance, Metric metric) {
  return metric == Metric::kL2 ? 1 / (1 + distance) : 1 - distance / 2;
}

}  // namespace

FusedMatches::FusedMatches(const HybridPlan& plan, Index& index, const storage::Keyspace& keyspace,
                           QueryBudget& budget, Expansions* expansions, Profile* profile)
    : plan_(plan),
      budget_(budget),
      hash_seed_(keyspace.hash_seed()),
      metric_(plan.vector.distances.front()->field->vector.metric),
      text_(plan.text,
            Selection{.by_score = true, .count = plan.fusion.window, .with_scores = true}, index,
            keyspace, budget, expansions, profile),
      vector_(plan.vector, Selection{.sort_distance = size_t{0}, .count = plan.fusion.window},
              index, keyspace, budget, expansions, profile) {}

void FusedMatches::use_value(const storage::Entry& entry) {
  text_.use_value(entry);
  vector_.use_value(entry);
}

bool FusedMatches::ComesBefore::operator()(const Candidate& a, const Candidate& b) const {
  if (a.combined != b.combined) return a.combined > b.combined;
  return a.stamp != b.stamp ? a.stamp < b.stamp : a.value->key() < b.value->key();
}

Pull FusedMatches::advance() {
  if (!collect(text_, text_progress_) || !collect(vector_, vector_progress_) ||
      !rank_candidates() || budget_.must_pause())
    return Pull::kPause;
  if (ranked_.empty()) return Pull::kEnd;
  budget_.spend(kTreeSteps);
  current_ = std::move(ranked_.extract(ranked_.begin()).value());
  return Pull::kItem;
}

bool FusedMatches::collect(Search& search, Progress& progress) {
  while (!progress.has_ended) {
    const Pull pull = search.advance();
    if (pull == Pull::kPause || !budget_.status().ok()) return false;
    progress.has_ended = pull == Pull::kEnd;
    if (!progress.has_ended) add_match(search, ++progress.rank);
  }
  return true;
}

void FusedMatches::add_match(Search& search, uint64_t rank) {
  const Match found = search.match();
  const Result& result = search.result();
  budget_.spend(kTreeSteps);
  if (!collected_.contains(result.document)) {
    if (!budget_.may_allocate(sizeof(Candidate) + found.value.entry.memory_bytes())) return;
    collected_.emplace(result.document,
                       Candidate{storage::Keyspace::copy_of(found.value.entry), result.stamp});
    ++total_;
  }
  Candidate& candidate = collected_.at(result.document);
  const Fusion& fusion = plan_.fusion;
  double weighted = 0;
  if (&search == &text_) {
    candidate.text_score = found.score;
    weighted = fusion.text_weight * candidate.text_score;
  } else {
    candidate.similarity = similarity_at(found.distances.front(), metric_);
    weighted = fusion.vector_weight * candidate.similarity;
  }
  candidate.combined += fusion.method == Fusion::Method::kLinear
                            ? weighted
                            : 1 / (fusion.rank_constant + static_cast<double>(rank));
  // Infinite scores can give NaN, which has no place in an order.
  if (std::isnan(candidate.combined)) candidate.combined = 0;
}

bool FusedMatches::rank_candidates() {
  while (!collected_.empty()) {
    if (budget_.must_pause()) return false;
    budget_.spend(2 * kTreeSteps);
    ranked_.insert(std::move(collected_.begin()->second));
    collected_.erase(collected_.begin());
  }
  return true;
}

Match FusedMatches::match() {
  // In the order of HybridScore.
  const std::array scores = {current_.text_score, current_.similarity, current_.combined};
  const size_t count = plan_.yields.size();
  for (size_t i = 0; i < count; ++i) yielded_[i] = scores[std::to_underlying(plan_.yields[i])];
  return {{*current_.value, hash_seed_}, current_.combined, std::span(yielded_).first(count)};
}

bool FusedMatches::release() {
  // Both stop following the index at the first call.
  const bool text_has_more = text_.release();
  if (vector_.release() || text_has_more) return true;
  constexpr size_t kItems = 512;
  for (size_t i = 0; i < kItems && !collected_.empty(); ++i) collected_.erase(collected_.begin());
  for (size_t i = 0; i < kItems && !ranked_.empty(); ++i) ranked_.erase(ranked_.begin());
  return !collected_.empty() || !ranked_.empty();
}

}  // namespace kvorum::search
