// The vectors of one field, and for HNSW the graph that follows them. The graph only makes a search
// quicker: documents that it lacks are *unlinked*, and a search compares each of those.
//
// A node whose vector is replaced or removed is *dead*. It still leads the way to others, so its
// vector is kept. When many are dead, a second graph is built as the current one's *replacement*.
//
// A write to a hash can leave its vector the same, but in another leaf. The nodes then follow it
// there, so that the old leaf is freed.
//
// A graph counts as memory from the moment when its vectors are there, so linking adds nothing.
// Where the room for a second graph or for a copy is lacking, the graph is freed and begun again.
// Belongs to the node's loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <vector>

#include "absl/container/btree_map.h"
#include "storage/search/document_column.h"
#include "storage/search/document_set.h"
#include "storage/search/vectors/vector_graph.h"
#include "storage/search/vectors/vector_store.h"

namespace kvorum::search {

// Work for the linker's thread. It may outlive its column.
using LinkJob = std::function<void()>;

class VectorColumn {
 public:
  // Fewer vectors are compared as quickly without a graph.
  static constexpr size_t kLeastForGraph = 1024;

  // A graph, and what the loop knows of it.
  struct GraphState {
    // A document's nodes have consecutive numbers, and its dead ones have lower numbers.
    [[nodiscard]] bool is_alive(NodeNumber node, DocumentNumber document) const {
      return node >= first_nodes[document];
    }

    std::shared_ptr<VectorGraph> graph;
    VectorGraph::Extent extent = {};  // after the last job
    DocumentSet unlinked = {};        // with those of the running job
    DocumentNumber next_unlinked = 0;
    DocumentColumn<NodeNumber> first_nodes{kNoNode};  // of the living, and of the running job
    size_t capacity = 0, dead_nodes = 0;
    std::deque<VectorBlock> dead_blocks = {};
    size_t dead_bytes = 0;
  };

  explicit VectorColumn(const VectorField& field) : store_(field) {}
  ~VectorColumn() { abandon_graphs(); }
  VectorColumn(const VectorColumn&) = delete;
  VectorColumn& operator=(const VectorColumn&) = delete;

  void replace(DocumentNumber document, VectorBlock block);

  [[nodiscard]] const VectorStore& store() const { return store_; }
  // Null if no graph can be read now.
  [[nodiscard]] const GraphState* linked() const;
  // Changes when linked() is another graph than before.
  [[nodiscard]] uint64_t generation() const { return generation_; }

  // Null if there is nothing to do. REQUIRES: end_job() was called for the last one.
  // `spare_bytes`: what it may take beyond memory_bytes() for a while.
  [[nodiscard]] LinkJob begin_job(size_t spare_bytes = SIZE_MAX);
  // Call it when the job has run.
  void end_job();
  // The documents that the graphs still lack.
  [[nodiscard]] size_t to_link() const;

  // With the room for all nodes that are still to be linked.
  [[nodiscard]] size_t memory_bytes() const;
  // The part of it that grows with each vector, as it will be once there is a graph.
  [[nodiscard]] size_t bytes_of_vectors() const;
  // Dead nodes and the second graph: freed when that graph replaces the first.
  [[nodiscard]] size_t reclaimable_bytes() const;
  // Frees up to `max` blocks. True: there are more. Nothing else may be done afterwards.
  bool release(size_t max);

 private:
  void abandon_graphs();
  std::unique_ptr<GraphState> new_graph() const;
  // The second graph, if there is one, takes its place.
  LinkJob discard_current();
  LinkJob begin_linking(GraphState& linked, size_t spare_bytes);
  [[nodiscard]] bool wants_graph() const;
  // The capacity that it has, or will get for the vectors that are there.
  [[nodiscard]] size_t promised_capacity(const GraphState& linked) const;
  [[nodiscard]] size_t graph_bytes(size_t capacity) const;
  // Points the store and the graphs at the blocks in moves_. The running job's documents wait for
  // its end, and all wait while a graph grows.
  void make_moves();
  void forget_move(DocumentNumber document);

  VectorStore store_;
  // A dead block belongs to the second graph if that has it, as the first one goes earlier.
  std::unique_ptr<GraphState> current_, replacement_;
  GraphState* in_job_ = nullptr;
  std::vector<VectorGraph::Node> job_nodes_;            // none: the job makes the graph grow
  absl::btree_map<DocumentNumber, VectorBlock> moves_;  // to blocks with the same vector
  size_t moving_bytes_ = 0;                             // of their old blocks
  uint64_t jobs_ = 0, generation_ = 0;
  bool is_released_ = false;
};

}  // namespace kvorum::search
