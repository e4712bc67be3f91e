// The documents of an index by the numbers in one field. Belongs to the node's loop.
#pragma once

#include <array>
#include <cmath>
#include <cstdint>
#include <string_view>

#include "storage/disk/byte_order.h"
#include "storage/search/document_column.h"
#include "storage/search/document_set.h"
#include "storage/search/extract.h"
#include "storage/values/tree.h"

namespace kvorum::search {

// Both ends belong to it.
struct Interval {
  [[nodiscard]] bool contains(double number) const { return (number >= low) & (number <= high); }

  double low = 0, high = 0;
};

class NumberColumn {
 public:
  // `is_searched`: false for NOINDEX, which only sorts, and so has no tree.
  explicit NumberColumn(bool is_searched) : is_searched_(is_searched) {}

  // `from` and `to`: the document's cells of numbers.
  void replace(DocumentNumber document, std::string_view from, std::string_view to);

  // NaN if it has none.
  [[nodiscard]] double first_number_of(DocumentNumber document) const {
    return first_numbers_[document];
  }
  // The documents with further numbers, which are only in their extracts and the tree.
  [[nodiscard]] const DocumentSet& with_several() const { return with_several_; }

  // A document counts once for each of its numbers.
  [[nodiscard]] uint64_t count(Interval interval) const;
  // Calls visit(DocumentNumber, double) in the order of the numbers, until it returns false. With
  // `first`, it goes on where it has returned false for that document and interval.low.
  template <class Visit>
  void visit(Interval interval, Visit visit, DocumentNumber first = 0) const {
    std::array<char, sizeof(first)> name;
    storage::store_little_endian(name.data(), first);
    for (auto place = rows_.lower_bound(interval.low, {name.data(), name.size()}); !place.at_end();
         place.next()) {
      const storage::Row row = place.row();
      if (row.score > interval.high) return;
      if (!visit(storage::load_little_endian<DocumentNumber>(row.name.data()), row.score)) return;
    }
  }

  [[nodiscard]] storage::Tree& tree() { return rows_; }
  void relocate_page_at(DocumentNumber document, storage::Relocation& relocation) {
    first_numbers_.relocate_page_at(document, relocation);
  }
  [[nodiscard]] size_t memory_bytes() const {
    return first_numbers_.memory_bytes() + with_several_.memory_bytes();  // without tree()
  }

 private:
  void replace_rows(DocumentNumber document, std::string_view from, std::string_view to);

  const bool is_searched_;
  size_t document_count_ = 0;  // with a number
  DocumentColumn<double> first_numbers_{NAN};
  DocumentSet with_several_;
  storage::Tree rows_{storage::Elements::Order::kScore, storage::RowTail::kScore, 0};
};

}  // namespace kvorum::search
