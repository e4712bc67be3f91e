// An HNSW graph, which is built with hnswlib on a background thread, the *linker*. Its nodes point
// to vectors that others own, and are never removed. Nodes are numbered in the order of their
// linking.
//
// Equal vectors would use up their links on each other, and trap every walk that meets them. So
// only the first of them gets links. The others are its *copies*: nodes without links, in a list
// that begins at it. By IP and COSINE, zeros are equally far from everything, so no search could
// find them. None of them gets links, and the first one begins the list of the others.
//
// The loop may read the graph at any time. The linker holds a lock, but hands it over before it
// computes a distance, when no list of links is half written. So a reader waits for microseconds.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <span>

#include "storage/search/extract.h"
#include "storage/search/vectors/distance.h"
#include "storage/search/vectors/equal_vectors.h"
#include "storage/search/vectors/link_choice.h"

namespace kvorum::search {

inline constexpr NodeNumber kNoNode = UINT32_MAX;

class VectorGraph {
 public:
  struct Node {
    const char* vector = nullptr;
    DocumentNumber document = 0;
    NodeNumber next_copy = kNoNode;
  };
  // The graph after a link(). Nodes that come later may not have all their links yet.
  struct Extent {
    size_t nodes = 0;
    size_t distinct_nodes = 0;   // neither copies nor zeros
    NodeNumber entry = kNoNode;  // none if all are zeros
    int top_level = 0;
    NodeNumber first_zeros = kNoNode;
  };

  explicit VectorGraph(const VectorField& field);
  ~VectorGraph();

  // --- For the linker.
  // Makes room for so many nodes. It takes long. REQUIRES: nobody reads meanwhile.
  void grow(size_t capacity);
  // REQUIRES: there is room.
  void link(std::span<const Node> nodes);

  // --- For the loop.
  // REQUIRES: the linker is not at work, and has linked a node.
  [[nodiscard]] Extent extent() const;
  // For a vector that has moved.
  // REQUIRES: the linker is not at work; or a Reader exists, and the node is none of its job.
  void set_vector(NodeNumber number, const char* vector);
  // Afterwards the linker reads no vector, so they may be freed.
  void abandon();

  // A graph takes kFixedBytes, for hnswlib's 65,536 locks, and node_bytes() of its capacity.
  static constexpr size_t kFixedBytes = sizeof(std::mutex) << 16;
  [[nodiscard]] static size_t node_bytes(const VectorField& field, size_t capacity);

  // Keeps the linker waiting while it exists.
  class Reader {
   public:
    explicit Reader(VectorGraph& graph);
    ~Reader();
    Reader(const Reader&) = delete;
    Reader& operator=(const Reader&) = delete;

    [[nodiscard]] Node node(NodeNumber number) const;
    [[nodiscard]] std::span<const NodeNumber> links(NodeNumber number, int level) const;
    // Takes the node's next copy out of the list. A walk that has paused at that copy can go on
    // from it. REQUIRES: there is one, and it is dead.
    void drop_next_copy(NodeNumber number) const;

   private:
    VectorGraph& graph_;
  };

 private:
  class Library;

  // Lets readers go first. False: the graph is abandoned.
  bool may_read_vectors();
  // Of two Nodes at these addresses. It reads them after the readers, who may move their vectors.
  float distance_for_linker(const void* a, const void* b);

  const VectorField field_;
  const DistanceFunction distance_;
  const EqualVectors equal_;
  std::unique_ptr<Library> library_;  // made by the first grow()
  std::mutex mutex_;
  std::unique_lock<std::mutex> linker_lock_{mutex_, std::defer_lock};
  std::condition_variable reader_left_;
  std::atomic<bool> has_reader_ = false;  // or one that waits for the lock
  std::atomic<bool> abandoned_ = false;
};

}  // namespace kvorum::search
