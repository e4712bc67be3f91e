// One run of a query. It can pause, and yet gives the matches of the moment when it began.
//
// The matchers first *mark* candidates, and then *judge* them in portions of a page. A document
// that is about to change is judged at once, and its value is kept if it is among the results. So
// whatever is left to judge has not changed. Belongs to the node's loop.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "storage/search/alike_matches.h"
#include "storage/search/contenders.h"
#include "storage/search/document_set.h"
#include "storage/search/index.h"
#include "storage/search/kept_values.h"
#include "storage/search/match_stream.h"
#include "storage/search/matcher.h"
#include "storage/search/nearness.h"
#include "storage/search/query_request.h"
#include "storage/search/ranking.h"
#include "storage/search/vectors/graph_walk.h"

namespace kvorum::search {

// Which matches are wanted. Without a field or a distance, KNN gives the nearest first.
struct Selection {
  bool by_score = false;  // or by age, if nothing else is given
  const Field* sort_field = nullptr;
  std::optional<size_t> sort_distance = {};  // among QueryRequest::distance_names
  bool descending = false;
  uint64_t offset = 0, count = UINT64_MAX;
  bool with_scores = false;  // if not, only those that decide the order are computed
  // If given, one match may stand for all that are equal in these fields: see Match::count.
  std::optional<std::vector<ComparedField>> alike_in = {};
};

[[nodiscard]] Order order_of(const Selection& selection, const QueryRequest& request);
[[nodiscard]] bool needs_scores(const Selection& selection, const QueryRequest& request);

// What a search works with. All of it outlives the search, but for the index and the expansions.
struct SearchBasis {
  Index& index;  // if it goes first, the budget gets an error
  const storage::Keyspace& keyspace;
  QueryBudget& budget;
  Expansions* expansions = nullptr;  // patterns that it lacks are expanded at once
  Profile* profile = nullptr;
  Counts* counts = nullptr;  // the sums of all shards
};

// This shard's numbers for the scores of the query. An error goes to the budget.
[[nodiscard]] Counts count_for_scores(const QueryRequest& request, const SearchBasis& basis);

class Search final : public MatchStream, IndexReader {
 public:
  // The request outlives it. REQUIRES: the index is ready, and up to date with the keyspace.
  Search(const QueryRequest& request, const Selection& selection, const SearchBasis& basis);

  // For a key that the index shows with another value than the keyspace has.
  void use_value(const storage::Entry& entry);

  Pull advance() override;
  Match match() override;
  uint64_t total() const override { return total_; }
  // Of match().
  [[nodiscard]] const Result& result() const { return *current_; }
  [[nodiscard]] const Order& order() const { return order_; }
  [[nodiscard]] bool has_scores() const { return has_scores_; }
  // By which Match::score is divided with BM25STD.NORM. REQUIRES: as total().
  [[nodiscard]] double best_score() const { return best_score_; }

  // Frees a little. True: there is more. Nothing else may be done with it afterwards.
  bool release();

 private:
  // In running order. Without a graph a search starts at kMarking; a completed walk skips that.
  enum class Phase : uint8_t { kUnlinked, kWalking, kMarking, kJudging, kChoosing, kSorting };

  void value_changes(DocumentNumber document, const storage::Entry& entry) override;
  void document_changes(DocumentNumber document, bool is_removed) override;

  // Does the rest of the phase, and goes to the next one. False: it has paused.
  bool run_phase();
  bool judge_candidates();
  void judge_portion(DocumentPage& portion);
  bool walk_graph();
  bool choose_nearest();
  // Of the next results.
  void prefetch_values() const;
  [[nodiscard]] bool is_still_to_judge(DocumentNumber document) const;
  // Returns how many pass the query, or the filter of KNN.
  size_t judge(DocumentPage& candidates);
  size_t judge(DocumentNumber candidate);
  void rank_matches(const DocumentPage& matches, PageScores* scores);
  // `scores`: from the matchers; null if none is needed.
  [[nodiscard]] Result result_of(DocumentNumber document, PageScores* scores,
                                 double nearest_distance);
  [[nodiscard]] double score_of(DocumentNumber document, PageScores& scores);
  void find_sort_key(const Field& field, Result& result);
  void rank(Result result, Ranking& ranking);
  void drop(DocumentNumber document);

  const QueryRequest& request_;
  const Selection selection_;
  const Order order_;
  const bool has_scores_;
  const Index& index_;
  KeptValues values_;
  QueryContext context_;
  const std::unique_ptr<Matcher> matcher_;
  std::optional<WordPositions> positions_;  // for the scorers that need distances
  std::optional<AlikeMatches> alike_;
  const VectorStore* vectors_ = nullptr;  // of KNN
  std::optional<GraphWalk> walk_;
  bool judges_while_walking_ = false;

  Phase phase_ = Phase::kMarking;
  DocumentSet candidates_;  // that are still to be judged
  DocumentNumber next_candidate_ = 0;
  size_t portion_size_ = 64;
  DocumentSet judged_;  // before the marking was done, and the hidden ones
  DocumentSet ranked_;  // those of the two rankings, and current_
  Contenders contenders_;
  Ranking nearest_, ranking_;
  uint64_t total_ = 0, skipped_ = 0, given_ = 0;
  double best_score_ = 0;  // of all matches
  std::optional<Result> current_;
};

}  // namespace kvorum::search
