#include "storage/search/search.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <tuple>
#include <utility>

#include "base/prefetch.h"
#include "storage/search/nearness.h"
#include "storage/search/vectors/range_matcher.h"

namespace kvorum::search {
namespace {

// KNN has the first of the distances.
constexpr Order kNearestFirst = {.by = Order::By::kDistance};

Order order_of(const Page& page, const QueryRequest& request) {
  using enum Order::By;
  if (page.sort_distance.has_value()) return {kDistance, page.descending, *page.sort_distance};
  if (page.sort_field != nullptr)
    return {page.sort_field->type == FieldType::kNumeric ? kNumber : kText, page.descending};
  return request.nearest != nullptr ? kNearestFirst : Order{page.by_score ? kScore : kAge};
}

}  // namespace

Search::Search(const QueryRequest& request, const Page& page, Index& index,
               const storage::Keyspace& keyspace, QueryBudget& budget)
    : request_(request),
      page_(page),
      index_(&index),
      budget_(budget),
      values_(index.documents(), keyspace),
      context_{
          index, values_,
          request.language.empty() ? index.stemmer() : other_stemmer_.emplace(request.language),
          budget, Scorer(request.scoring, index)},
      matcher_(make_matcher(request.query, context_)),
      nearest_(kNearestFirst, request.nearest == nullptr ? 0 : request.nearest->count, values_,
               budget),
      ranking_(order_of(page, request), page.offset + page.count, values_, budget) {
  index.add_reader(*this);
  if (request.nearest == nullptr) return;
  const VectorColumn& column = index.vectors(*request.nearest->field);
  vectors_ = &column.store();
  if (!GraphWalk::is_worth_it(column, *request.nearest, matcher_->estimate())) return;
  walk_.emplace(column, *request.nearest, matcher_->estimate());
  candidates_.add_all(column.linked()->unlinked);
  const bool has_filter = request.query.kind != Query::Kind::kEverything;
  judges_while_walking_ = has_filter || !vectors_->has_one_vector_each();
  phase_ = Phase::kUnlinked;
}

// --- Changes of the index.

void Search::use_value(const storage::Entry& entry) {
  if (const auto document = index_->documents().find(entry.key())) values_.keep(*document, entry);
}

bool Search::is_still_to_judge(DocumentNumber document) const {
  return !judged_.has(document) && (phase_ < Phase::kJudging || candidates_.has(document));
}

void Search::value_changes(DocumentNumber document, const storage::Entry& entry) {
  if ((ranked_.has(document) || is_still_to_judge(document)) &&
      budget_.may_allocate(entry.memory_bytes()))
    values_.keep(document, entry);
}

void Search::document_changes(DocumentNumber document, bool is_removed) {
  if (!budget_.status().ok()) return;
  if (is_still_to_judge(document)) {
    judged_.add(document);
    if (index_->is_indexed(document)) judge({{document, 0}});
  }
  if (!ranked_.has(document)) return values_.forget(document);
  // A key that is hidden as expired loses its number without a change of its value.
  if (is_removed && budget_.status().ok()) values_.keep(document, values_.value_of(document).entry);
}

void Search::index_dropped() {
  index_ = nullptr;
  budget_.fail(absl::AbortedError("TRYAGAIN The index was dropped or rebuilt during the search"));
}

void Search::leave_index() {
  if (index_ != nullptr) std::exchange(index_, nullptr)->remove_reader(*this);
}

// --- The phases.

Pull Search::advance() {
  if (current_.has_value()) drop(std::exchange(current_, std::nullopt)->document);
  while (phase_ != Phase::kSorting) {
    if (budget_.must_pause() || !run_phase()) return Pull::kPause;
  }
  if (budget_.must_pause() || !ranking_.sort()) return Pull::kPause;
  for (; skipped_ < page_.offset && ranking_.size() != 0; ++skipped_) {
    if (budget_.must_pause()) return Pull::kPause;
    budget_.spend(4);
    drop(ranking_.take_first().document);
  }
  if (ranking_.size() == 0) return Pull::kEnd;
  budget_.spend(32);
  if (given_++ % storage::Keyspace::kMaxPrefetched == 0) prefetch_values();
  current_ = ranking_.take_first();
  return Pull::kItem;
}

void Search::prefetch_values() const {
  std::array<std::string_view, storage::Keyspace::kMaxPrefetched> keys;
  const size_t count = std::min(keys.size(), ranking_.size());
  for (size_t i = 0; i < count; ++i) keys[i] = values_.key_of(ranking_.document_at(i));
  values_.prefetch(std::span(keys).first(count));
}

bool Search::run_phase() {
  if (phase_ == Phase::kWalking) return walk_graph();
  const bool done = phase_ == Phase::kMarking    ? matcher_->mark(candidates_)
                    : phase_ == Phase::kChoosing ? choose_nearest()
                                                 : judge_candidates();
  if (done) phase_ = static_cast<Phase>(static_cast<int>(phase_) + 1);
  return done;
}

// Only an indexed document has a vector. So KNN asks the bitmap, which spares a cache miss.
bool Search::may_match(DocumentNumber document) const {
  return vectors_ == nullptr ? index_->is_indexed(document) : vectors_->documents().has(document);
}

bool Search::judge_candidates() {
  for (Hits portion; candidates_.size() != 0; portion.clear()) {
    portion.reserve(std::min(candidates_.size(), portion_size_));
    for (size_t i = std::min(candidates_.size(), portion_size_); i > 0; --i) {
      const DocumentNumber document = next_candidate_ = *candidates_.first_from(next_candidate_);
      candidates_.erase(document);
      budget_.spend();
      const bool is_new =
          phase_ == Phase::kUnlinked ? judged_.add(document) : !judged_.has(document);
      if (is_new) portion.push_back({document, 0});
    }
    // A loop of its own, so that the reads of the documents overlap.
    std::erase_if(portion, [this](const Hit& hit) { return !may_match(hit.document); });
    if (!portion.empty()) judge_portion(portion);
    if (budget_.must_pause()) return false;
  }
  next_candidate_ = 0;
  return true;
}

// It cannot pause within a portion, so the cost of this one decides the size of the next.
void Search::judge_portion(const Hits& portion) {
  constexpr size_t kStepsPerPortion = 32'768, kLargestPortion = 256;
  const size_t before = budget_.spent_steps();
  judge(portion);
  const size_t steps_of_each = 1 + (budget_.spent_steps() - before) / portion.size();
  portion_size_ = std::clamp<size_t>(kStepsPerPortion / steps_of_each, 1, kLargestPortion);
}

// Nearer documents displace most of those that a walk meets, so it judges only the final ones. With
// a filter, or several vectors in a document, it must judge each at once to know whether it counts.
bool Search::walk_graph() {
  const GraphWalk::Outcome outcome = walk_->run(
      [this](DocumentNumber document) {
        if (!judges_while_walking_) return !judged_.has(document);
        return judged_.add(document) && judge({{document, 0}}) != 0;
      },
      budget_);
  if (outcome == GraphWalk::Outcome::kPause) return false;
  if (outcome == GraphWalk::Outcome::kDone) walk_->take_nearest(candidates_);
  phase_ = outcome == GraphWalk::Outcome::kDone ? Phase::kJudging : Phase::kMarking;
  return true;
}

bool Search::choose_nearest() {
  if (!nearest_.sort()) return false;
  for (; nearest_.size() != 0; ++total_) {
    if (budget_.must_pause()) return false;
    rank(nearest_.take_first(), ranking_);
  }
  return true;
}

// --- Results.

size_t Search::judge(const Hits& candidates) {
  const Hits hits = matcher_->among(candidates);
  if (request_.nearest == nullptr) {
    total_ += hits.size();
    for (size_t i = 0; i < hits.size() && ranking_.size() + i < page_.count; ++i)
      base::prefetch(index_->documents()[hits[i].document].bytes);  // for its key
    for (size_t i = 0; i < hits.size() && page_.count != 0 && budget_.status().ok(); ++i)
      rank(result_of(hits[i], NAN), ranking_);
    return hits.size();
  }
  measure_hits(hits, *vectors_, *request_.nearest, budget_, [&](const Hit& hit, double distance) {
    const Result* const last = nearest_.last_if_full();
    if (last != nullptr && distance > last->more->distances.front()) return;
    rank(result_of(hit, distance), nearest_);
  });
  return hits.size();
}

Result Search::result_of(const Hit& hit, double nearest_distance) {
  const Document& document = index_->documents()[hit.document];
  Result result{hit.document, document.stamp, score_of(hit)};
  const Field* const sort_field = page_.sort_field;
  if (!request_.distances.empty() || (sort_field && sort_field->type != FieldType::kNumeric))
    result.more = std::make_unique<Result::More>();
  for (const VectorQuery* query : request_.distances) {
    double distance = nearest_distance;
    if (query->is_range()) {
      const VectorStore& store = index_->vectors(*query->field).store();
      budget_.spend(VectorStore::steps_for(store.vectors_of(hit.document).size()));
      distance = store.distance(query->vector.data(), hit.document, hit.document);
      if (distance > query->radius) distance = NAN;
    }
    result.more->distances.push_back(distance);
  }
  if (sort_field != nullptr) find_sort_key(*sort_field, result);
  return result;
}

double Search::score_of(const Hit& hit) {
  const double score = context_.scorer.of_document(index_->documents()[hit.document], hit.score);
  if (std::isnan(score)) return 0;  // weights have overflowed
  if (!context_.scorer.divides_by_distance()) return score;
  // The distance takes reading the key's text, and can only lower a positive score.
  const Result* const last = ranking_.last_if_full();
  const bool matters = order_of(page_, request_).by == Order::By::kScore
                           ? last == nullptr || score < 0 || score >= last->score
                           : page_.with_scores;
  return matters ? score / distance_of_words(hit.document, matcher_->word_parts(), context_)
                 : score;
}

void Search::find_sort_key(const Field& field, Result& result) {
  const std::string_view extract = index_->documents()[result.document].extract();
  const size_t at = field.number;
  budget_.spend(8);
  if (field.type == FieldType::kNumeric) {
    const std::string_view cell = values_in(extract, at);
    if (!cell.empty()) result.sort_number = number_at(cell, 0);
    return;
  }
  std::optional<std::string>& text = result.more->sort_text;
  if (field.sortable) {
    text = sort_text_in(extract, at);
  } else if (!has_failed_in(extract, at)) {
    const IndexedValue stored = values_.value_of(result.document);
    budget_.spend(32 + (index_->definition().is_on_json() ? stored.entry.value_bytes() / 16 : 0));
    std::ignore = for_each_value(stored, field, [&](std::string_view value) {
      if (!text.has_value()) text = value;
    });
  }
  if (text.has_value()) budget_.may_allocate(text->size());
}

void Search::rank(Result result, Ranking& ranking) {
  const DocumentNumber document = result.document;
  if (&ranking == &ranking_) best_score_ = std::max(best_score_, result.score);
  const std::optional<DocumentNumber> dropped = ranking.add(std::move(result));
  if (dropped != document) ranked_.add(document);
  if (dropped.has_value()) drop(*dropped);
}

void Search::drop(DocumentNumber document) {
  ranked_.erase(document);
  values_.forget(document);
}

Match Search::match() {
  const bool divides = context_.scorer.divides_by_best() && best_score_ != 0;
  return {values_.value_of(current_->document), current_->score / (divides ? best_score_ : 1),
          current_->more == nullptr ? std::span<const double>() : current_->more->distances};
}

bool Search::release() {
  constexpr size_t kItems = 512;
  leave_index();
  return nearest_.release(kItems) || ranking_.release(kItems) || values_.release(kItems);
}

}  // namespace kvorum::search
