// The matches of FT.HYBRID: those of a text search and a vector search, by their combined score.
// Both searches begin at the same moment, and can pause. Belongs to the node's loop.
#pragma once

#include <array>
#include <cmath>
#include <cstdint>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "storage/search/hybrid/hybrid_plan.h"
#include "storage/search/match_stream.h"
#include "storage/search/search.h"

namespace kvorum::search {

// A key that at least one of the searches has found.
struct FusedCandidate {
  storage::EntryPtr value = nullptr;  // a copy, as a search forgets a match when it advances
  storage::Hlc stamp{0};
  double text_score = NAN, similarity = NAN;  // NaN: that search has not found it
  double combined = 0;
};

class FusedMatches final : public MatchStream {
 public:
  // As for a Search. The plan outlives it.
  FusedMatches(const HybridPlan& plan, Index& index, const storage::Keyspace& keyspace,
               QueryBudget& budget, Expansions* expansions = nullptr, Profile* profile = nullptr);

  // As Search::use_value().
  void use_value(const storage::Entry& entry);

  Pull advance() override;
  Match match() override;
  uint64_t total() const override { return total_; }

  // Frees a little. True: there is more. Nothing else may be done with it afterwards.
  bool release();

 private:
  using Candidate = FusedCandidate;
  // Documents have other numbers at each node, so ties go by stamp and name.
  struct ComesBefore {
    bool operator()(const Candidate& a, const Candidate& b) const;
  };
  // The progress of one of the two searches.
  struct Progress {
    uint64_t rank = 0;  // of its last match, from 1
    bool has_ended = false;
  };

  // These two return false if they have paused.
  bool collect(Search& search, Progress& progress);
  bool rank_candidates();
  void add_match(Search& search, uint64_t rank);

  const HybridPlan& plan_;
  QueryBudget& budget_;
  const uint64_t hash_seed_;
  const Metric metric_;
  Search text_, vector_;
  Progress text_progress_, vector_progress_;
  // By the numbers that the documents had when the searches began.
  absl::btree_map<DocumentNumber, Candidate> collected_;
  absl::btree_set<Candidate, ComesBefore> ranked_;
  uint64_t total_ = 0;
  Candidate current_;
  std::array<double, 3> yielded_ = {};  // of current_, in the order of HybridPlan::yields
};

}  // namespace kvorum::search
