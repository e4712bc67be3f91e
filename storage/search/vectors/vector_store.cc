#include "storage/search/vectors/vector_store.h"

#include <cmath>
#include <utility>

namespace kvorum::search {

VectorBlock VectorStore::exchange(DocumentNumber document, VectorBlock block) {
  if (block.view().empty()) {
    if (!documents_.erase(document)) return block;
  } else {
    documents_.add(document);
    if (document >= blocks_.size()) blocks_.resize(size_t{document} + 1);
  }
  block_bytes_ += block.own_bytes() - blocks_[document].own_bytes();
  vector_count_ +=
      block.view().size() / vector_bytes_ - vectors_of(document).size() / vector_bytes_;
  std::swap(block, blocks_[document]);
  if (documents_.size() == 0) blocks_ = std::deque<VectorBlock>();
  return block;
}

double VectorStore::distance(const char* query, DocumentNumber document,
                             DocumentNumber next) const {
  const std::string_view vectors = vectors_of(document), ahead = vectors_of(next);
  double least = NAN;
  for (size_t at = 0; at < vectors.size(); at += vector_bytes_) {
    const double each = distance(query, &vectors[at], ahead.empty() ? &vectors[at] : ahead.data());
    if (at == 0 || each < least) least = each;
  }
  return least;
}

bool VectorStore::release(size_t max) {
  for (; max > 0 && !blocks_.empty(); --max, blocks_.pop_back())
    block_bytes_ -= blocks_.back().own_bytes();
  return !blocks_.empty();
}

}  // namespace kvorum::search
