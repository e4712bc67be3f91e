#include "storage/search/search.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <tuple>
#include <utility>

#include "base/prefetch.h"
#include "storage/search/limits.h"
#include "storage/search/profile.h"
#include "storage/search/vectors/range_matcher.h"

namespace kvorum::search {
namespace {

// KNN has the first of the distances.
constexpr Order kNearestFirst = {.by = Order::By::kDistance};

QueryContext context_for(const QueryRequest& request, const SearchBasis& basis, Counts* counts) {
  return {basis.index,
          request.language,
          basis.budget,
          Scorer(request.scoring, basis.index, counts),
          basis.expansions,
          basis.profile,
          counts};
}

}  // namespace

Order order_of(const Selection& selection, const QueryRequest& request) {
  using enum Order::By;
  if (selection.sort_distance.has_value())
    return {kDistance, selection.descending, *selection.sort_distance};
  if (selection.sort_field != nullptr)
    return {selection.sort_field->type == FieldType::kNumeric ? kNumber : kText,
            selection.descending};
  return request.nearest != nullptr ? kNearestFirst : Order{selection.by_score ? kScore : kAge};
}

bool needs_scores(const Selection& selection, const QueryRequest& request) {
  return selection.count != 0 &&
         (selection.with_scores || order_of(selection, request).by == Order::By::kScore);
}

Counts count_for_scores(const QueryRequest& request, const SearchBasis& basis) {
  Counts counts;
  QueryContext context = context_for(request, basis, &counts);
  std::ignore = make_matcher(request.query, context);
  return counts;
}

Search::Search(const QueryRequest& request, const Selection& selection, const SearchBasis& basis)
    : IndexReader(basis.budget),
      request_(request),
      selection_(selection),
      order_(order_of(selection, request)),
      has_scores_(needs_scores(selection, request)),
      index_(basis.index),
      values_(index_.documents(), basis.keyspace),
      context_(context_for(request, basis, has_scores_ ? basis.counts : nullptr)),
      matcher_(make_matcher(request.query, context_)),
      contenders_(order_, selection.sort_field, context_),
      nearest_(kNearestFirst, request.nearest == nullptr ? 0 : request.nearest->count, values_,
               budget_),
      ranking_(order_, selection.offset + selection.count, values_, budget_) {
  context_.expansions = nullptr;
  start_reading(basis.index.readers());
  judged_.add_all(index_.documents().hidden());
  if (selection_.alike_in.has_value() && request.nearest == nullptr)
    alike_.emplace(*selection_.alike_in, index_.documents(), values_, budget_);
  if (request.nearest == nullptr) return;
  if (basis.profile != nullptr) basis.profile->note_nearest(*request.nearest);
  const VectorColumn& column = index_.vectors(*request.nearest->field);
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
  if (const auto document = index_.documents().find(entry.key())) values_.keep(*document, entry);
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
    if (index_.documents().indexed().has(document)) judge(document);
  }
  if (!ranked_.has(document)) return values_.forget(document);
  // A key that is hidden as expired loses its number without a change of its value.
  if (is_removed && budget_.status().ok()) values_.keep(document, values_.value_of(document).entry);
}

// --- The phases.

Pull Search::advance() {
  if (current_.has_value()) drop(std::exchange(current_, std::nullopt)->document);
  while (phase_ != Phase::kSorting) {
    if (budget_.must_pause() || !run_phase()) return Pull::kPause;
  }
  if (budget_.must_pause() || !ranking_.sort()) return Pull::kPause;
  for (; skipped_ < selection_.offset && ranking_.size() != 0; ++skipped_) {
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
  if (phase_ == Phase::kSorting) {  // a cursor may now wait long, and judges no more
    context_.buffers.clear();
    contenders_.clear();
  }
  return done;
}

bool Search::judge_candidates() {
  while (candidates_.size() != 0) {
    DocumentPage portion = candidates_.take_first(next_candidate_, portion_size_);
    next_candidate_ = portion.first_number();
    judged_.erase_members_from(portion);
    if (phase_ == Phase::kUnlinked) judged_.add_all(portion);
    // Only an indexed document has a vector.
    (vectors_ == nullptr ? index_.documents().indexed() : vectors_->documents())
        .keep_members_in(portion);
    budget_.spend(kStepsPerLookup);
    if (!portion.empty()) judge_portion(portion);
    if (budget_.must_pause()) return false;
  }
  next_candidate_ = 0;
  return true;
}

// It cannot pause within a portion, so the cost of this one decides the size of the next.
void Search::judge_portion(DocumentPage& portion) {
  constexpr size_t kStepsPerPortion = 32'768, kMostGrowth = 4;
  // Every portion looks up all terms of the patterns, whatever its size. Without extra steps for
  // that, portions would keep shrinking.
  const size_t most_steps =
      kStepsPerPortion + 2 * kStepsPerLookup * std::min(context_.expanded_terms, kMaxCompletions);
  const size_t before = budget_.spent_steps(), size = portion.size();
  judge(portion);
  const size_t steps_of_each = 1 + (budget_.spent_steps() - before) / size;
  portion_size_ =
      std::clamp<size_t>(most_steps / steps_of_each, 1,
                         std::min<size_t>(kMostGrowth * portion_size_, DocumentPage::kSize));
}

// Nearer documents displace most of those that a walk meets, so it judges only the final ones. With
// a filter, or several vectors in a document, it must judge each at once to know whether it counts.
bool Search::walk_graph() {
  const GraphWalk::Outcome outcome = walk_->run(
      [this](DocumentNumber document) {
        if (!judges_while_walking_) return !judged_.has(document);
        return judged_.add(document) && judge(document) != 0;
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

size_t Search::judge(DocumentNumber candidate) {
  DocumentPage one = DocumentPage::of_one(candidate);
  return judge(one);
}

size_t Search::judge(DocumentPage& candidates) {
  const ScoreBuffers::Borrowed scores(context_.buffers, has_scores_);
  matcher_->keep_matches(candidates, scores.get());
  const size_t count = candidates.size();
  if (!budget_.spend(2 * count)) return 0;
  if (request_.nearest == nullptr) {
    total_ += count;
    if (alike_.has_value()) alike_->keep_first_of_each_group(candidates);
    if (selection_.count != 0) rank_matches(candidates, scores.get());
    return count;
  }
  measure_documents(candidates, *vectors_, *request_.nearest, budget_,
                    [&](DocumentNumber document, double distance) {
                      const Result* const last = nearest_.last_if_full();
                      if (last != nullptr && distance > last->more->distances.front()) return;
                      rank(result_of(document, scores.get(), distance), nearest_);
                    });
  return count;
}

void Search::rank_matches(const DocumentPage& matches, PageScores* scores) {
  if (scores != nullptr && context_.scorer.divides_by_best()) {
    matches.for_each([&](DocumentNumber each) {
      best_score_ = std::max(best_score_, context_.scorer.of_document(each, (*scores)[each]));
    });
  }
  const std::span<const Contenders::Contender> contenders = contenders_.pick(
      matches, scores, ranking_.last_if_full(), selection_.offset + selection_.count);
  for (size_t i = 0; i < contenders.size() && ranking_.size() + i < selection_.count; ++i)
    base::prefetch(index_.documents()[contenders[i].document].bytes);  // for its key
  for (size_t i = 0; i < contenders.size() && budget_.status().ok(); ++i)
    rank(result_of(contenders[i].document, scores, NAN), ranking_);
}

Result Search::result_of(DocumentNumber document, PageScores* scores, double nearest_distance) {
  Result result{document, index_.documents().stamp_of(document),
                scores == nullptr ? 0 : score_of(document, *scores)};
  const Field* const sort_field = selection_.sort_field;
  if (!request_.distances.empty() || (sort_field && sort_field->type != FieldType::kNumeric))
    result.more = std::make_unique<Result::More>();
  for (const VectorQuery* query : request_.distances) {
    double distance = nearest_distance;
    if (query->is_range()) {
      const VectorStore& store = index_.vectors(*query->field).store();
      budget_.spend(VectorStore::steps_for(store.vectors_of(document).size()));
      distance = store.distance(query->vector.data(), document, document);
      if (distance > query->radius) distance = NAN;
    }
    result.more->distances.push_back(distance);
  }
  if (sort_field != nullptr) find_sort_key(*sort_field, result);
  return result;
}

double Search::score_of(DocumentNumber document, PageScores& scores) {
  const double score = context_.scorer.of_document(document, scores[document]);
  if (!context_.scorer.divides_by_distance()) return score;
  // The distance takes reading the key's words, and can only lower a positive score.
  const Result* const last = ranking_.last_if_full();
  if (order_.by == Order::By::kScore && last != nullptr && score >= 0 && score < last->score)
    return score;
  if (!positions_.has_value()) positions_.emplace(matcher_->word_parts(), context_);
  return score / positions_->distance_in(document);
}

void Search::find_sort_key(const Field& field, Result& result) {
  budget_.spend(8);
  if (field.type == FieldType::kNumeric) {
    result.sort_number = index_.numbers(field).first_number_of(result.document);
    return;
  }
  const std::string_view extract = index_.documents()[result.document].extract();
  const size_t at = field.number;
  std::optional<std::string>& text = result.more->sort_text;
  if (field.sortable) {
    text = sort_text_in(extract, at);
  } else if (!has_failed_in(extract, at)) {
    const IndexedValue stored = values_.value_of(result.document);
    budget_.spend(32 + (index_.definition().is_on_json() ? stored.entry.value_bytes() / 16 : 0));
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
          current_->more == nullptr ? std::span<const double>() : current_->more->distances,
          alike_.has_value() ? alike_->count_of(current_->document) : 1};
}

bool Search::release() {
  constexpr size_t kItems = 512;
  stop_reading();
  return nearest_.release(kItems) || ranking_.release(kItems) || values_.release(kItems);
}

}  // namespace kvorum::search
