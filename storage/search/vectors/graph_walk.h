// Finds the documents near a vector in a column's graph, nearest nodes first. It is our own loop
// over hnswlib's links, as the library's search can neither pause nor filter. The column may change
// during a pause. Belongs to the node's loop.
//
// A node and its copies take one place among the nearest while it follows links, or many equal
// vectors would end the walk early. Afterwards it takes as many of the copies as the query needs.
#pragma once

#include <cstdint>
#include <optional>
#include <queue>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/functional/function_ref.h"
#include "storage/search/query_budget.h"
#include "storage/search/vectors/vector_column.h"
#include "storage/search/vectors/vector_query.h"

namespace kvorum::search {

class GraphWalk {
 public:
  enum class Outcome : uint8_t {
    kPause,
    kDone,
    kGivenUp,  // a scan is quicker, or the graph has gone
  };
  // Gets each document that may be near enough. False: it does not count, as a filter refuses it.
  using Offer = absl::FunctionRef<bool(DocumentNumber)>;

  // Whether a walk and the unlinked documents take less time than to compare `passing` documents,
  // which is as many as a filter may let pass.
  [[nodiscard]] static bool is_worth_it(const VectorColumn& column, const VectorQuery& query,
                                        uint64_t passing);

  // The first two outlive it. The caller sees to the documents that are unlinked now.
  GraphWalk(const VectorColumn& column, const VectorQuery& query, uint64_t passing);

  Outcome run(Offer offer, QueryBudget& budget);
  // Adds as many of the documents that counted as KNN asks for. REQUIRES: run() gave kDone.
  void take_nearest(DocumentSet& documents);

 private:
  using Step = std::pair<double, NodeNumber>;  // with its distance

  // The nodes that the given one has links to, with their distances. At level 0 only new ones.
  void measure_links(NodeNumber from, int level, const VectorGraph::Reader& graph,
                     QueryBudget& budget);
  Step descend(const VectorGraph::Reader& graph, QueryBudget& budget);
  Outcome follow_links(const VectorGraph::Reader& graph, Offer offer, QueryBudget& budget);
  void visit(Step step, const VectorGraph::Reader& graph, Offer offer, QueryBudget& budget);
  Outcome take_copies(const VectorGraph::Reader& graph, Offer offer, QueryBudget& budget);
  // Moves `last` on to its next copy, and offers that. A dead one is dropped from the list instead.
  // Returns the document if it counts. REQUIRES: there is a next copy.
  std::optional<DocumentNumber> offer_next_copy(NodeNumber& last, const VectorGraph::Reader& graph,
                                                Offer offer, QueryBudget& budget);
  [[nodiscard]] bool needs_copies_at(double distance) const;
  [[nodiscard]] bool is_alive(NodeNumber node, DocumentNumber document) const;
  [[nodiscard]] bool costs_more_than_scan() const {
    return seen_.size() + offered_copies_ > most_nodes_;
  }
  // Nodes beyond this are of no interest.
  [[nodiscard]] double reach() const;

  const VectorColumn& column_;
  const VectorQuery& query_;
  const uint64_t generation_, breadth_, most_nodes_;
  const double farthest_copies_;  // that a range may have
  absl::flat_hash_set<NodeNumber> seen_;
  std::priority_queue<Step, std::vector<Step>, std::greater<>> open_;
  std::priority_queue<std::pair<double, DocumentNumber>> nearest_;  // at most breadth_
  // For each visited node with copies that were not offered yet: the last one that was.
  std::priority_queue<Step, std::vector<Step>, std::greater<>> with_copies_;
  uint64_t offered_copies_ = 0;
  bool has_followed_links_ = false;
  std::vector<Step> measured_;
  std::vector<const char*> vectors_;  // of measured_
};

}  // namespace kvorum::search
