// The vectors of one field by document. Belongs to the node's loop.
#pragma once

#include <cstddef>
#include <deque>
#include <string_view>

#include "storage/search/document_set.h"
#include "storage/search/vectors/distance.h"
#include "storage/search/vectors/vector_block.h"

namespace kvorum::search {

class VectorStore {
 public:
  explicit VectorStore(const VectorField& field)
      : field_(field), vector_bytes_(field.bytes()), distance_(distance_function(field)) {}

  // Returns the document's old block.
  VectorBlock exchange(DocumentNumber document, VectorBlock block);

  [[nodiscard]] std::string_view vectors_of(DocumentNumber document) const {
    return document < blocks_.size() ? blocks_[document].view() : std::string_view();
  }
  // REQUIRES: it has a vector.
  [[nodiscard]] const VectorBlock& block_of(DocumentNumber document) const {
    return blocks_[document];
  }
  // To the nearest of the document's vectors; NaN if it has none. `next` is prefetched.
  [[nodiscard]] double distance(const char* query, DocumentNumber document,
                                DocumentNumber next) const;
  // As DistanceFunction.
  [[nodiscard]] double distance(const char* query, const char* vector, const char* next) const {
    return distance_(query, vector, field_.dimensions, next);
  }
  // For QueryBudget::spend(), of so many bytes of vectors.
  [[nodiscard]] static size_t steps_for(size_t bytes) { return 4 + bytes / 128; }

  [[nodiscard]] const VectorField& field() const { return field_; }
  [[nodiscard]] size_t vector_bytes() const { return vector_bytes_; }
  // Those with a vector.
  [[nodiscard]] const DocumentSet& documents() const { return documents_; }
  [[nodiscard]] size_t vector_count() const { return vector_count_; }
  [[nodiscard]] bool has_one_vector_each() const { return vector_count_ == documents_.size(); }
  [[nodiscard]] size_t memory_bytes() const {
    return block_bytes_ + blocks_.size() * sizeof(VectorBlock);
  }
  // Frees up to `max` blocks. True: there are more. Nothing else may be done afterwards.
  bool release(size_t max);

 private:
  const VectorField field_;
  const size_t vector_bytes_;
  const DistanceFunction distance_;
  std::deque<VectorBlock> blocks_;
  DocumentSet documents_;
  size_t block_bytes_ = 0, vector_count_ = 0;
};

}  // namespace kvorum::search
