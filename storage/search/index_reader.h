// Work on an index that goes on over several slices, and so has to hear of its changes. Belongs to
// the node's loop.
#pragma once

#include <utility>
#include <vector>

#include "storage/keyspace/entry.h"
#include "storage/search/extract.h"
#include "storage/search/query_budget.h"

namespace kvorum::search {

class TermColumn;

class IndexReader {
 public:
  using List = std::vector<IndexReader*>;

  IndexReader(const IndexReader&) = delete;
  IndexReader& operator=(const IndexReader&) = delete;

  // The keyspace is about to change or lose this value. The index follows later.
  virtual void value_changes(DocumentNumber /*document*/, const storage::Entry& /*entry*/) {}
  // The index is about to update or remove the document, or to read it for the first time.
  virtual void document_changes(DocumentNumber /*document*/, bool /*is_removed*/) {}
  virtual void term_added(const TermColumn& /*column*/, TermNumber /*term*/) {}
  // Its text is still there.
  virtual void term_goes(const TermColumn& /*column*/, TermNumber /*term*/) {}

  [[nodiscard]] bool reads(const List& of_index) const { return list_ == &of_index; }
  // Afterwards the reader must not touch the index. Its budget has an error.
  void index_dropped() {
    list_ = nullptr;
    budget_.fail(absl::AbortedError("TRYAGAIN The index was dropped or rebuilt during the search"));
  }

 protected:
  // The budget outlives it.
  explicit IndexReader(QueryBudget& budget) : budget_(budget) {}
  ~IndexReader() { stop_reading(); }

  void start_reading(List& of_index) { (list_ = &of_index)->push_back(this); }
  void stop_reading() {
    if (list_ != nullptr) std::erase(*std::exchange(list_, nullptr), this);
  }

  QueryBudget& budget_;

 private:
  List* list_ = nullptr;
};

}  // namespace kvorum::search
