// Consecutive parts of one kind in a stream, to count and to read. A view: valid until the stream
// changes. Any thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <type_traits>

#include "base/long_work.h"
#include "storage/types/stream/stream_entries.h"
#include "storage/types/stream/stream_rows.h"
#include "storage/values/elements.h"

namespace kvorum::storage {

template <typename Part>
class StreamRange {
 public:
  StreamRange() = default;
  explicit StreamRange(const Elements& rows) : StreamRange(rows, rows.begin(), rows.size()) {}
  // From `first` up to the row before the one with rank `end`.
  StreamRange(const Elements& rows, const Elements::Place& first, uint64_t end)
      : rows_(&rows),
        first_(first),
        rank_(rows.rank_of(first)),
        size_(end - std::min(end, rank_)) {}
  // For a range of entries: only `entries` can decode their rows.
  StreamRange(const StreamEntries& entries, const Elements::Place& first, uint64_t end)
      : StreamRange(entries.rows(), first, end) {
    entries_ = &entries;
  }

  [[nodiscard]] uint64_t size() const { return size_; }
  [[nodiscard]] bool empty() const { return size_ == 0; }
  // No more than the first `count`.
  [[nodiscard]] StreamRange first(uint64_t count) const {
    StreamRange range = *this;
    range.size_ = std::min(size_, count);
    return range;
  }
  // REQUIRES: there is such a part.
  [[nodiscard]] Part front() const { return parse(first_.row(), entries_); }
  [[nodiscard]] Part at(uint64_t index) const {
    return parse(rows_->at_rank(rank_ + index).row(), entries_);
  }
  [[nodiscard]] Part back() const { return at(size_ - 1); }

  // A loop over the range calls the keep-alive.
  class Iterator {
   public:
    explicit Iterator(const StreamRange& range)
        : place_(range.first_), left_(range.size_), entries_(range.entries_) {}
    Part operator*() const { return parse(place_.row(), entries_); }
    void operator++() {
      if (--left_ != 0) place_.next();
      loop_.step();
    }
    bool operator==(std::default_sentinel_t) const { return left_ == 0; }

   private:
    Elements::Place place_;
    uint64_t left_;
    const StreamEntries* entries_;
    base::LongLoop loop_;
  };
  [[nodiscard]] Iterator begin() const { return Iterator(*this); }
  [[nodiscard]] std::default_sentinel_t end() const { return {}; }

  // Calls visit(const Part&) for the last `count`, the last one first. REQUIRES: count <= size().
  template <typename Visit>
  void visit_backwards(uint64_t count, Visit visit) const {
    if (count == 0) return;
    base::LongLoop loop;
    rows_->visit_backwards(rank_ + size_, count, [&](const Row& row) {
      visit(parse(row, entries_));
      loop.step();
    });
  }

 private:
  static Part parse(const Row& row, const StreamEntries* entries) {
    if constexpr (std::is_same_v<Part, StreamEntry>) {
      return entries->entry_in(row);
    } else {
      Part part;
      parse_stream_row(row, part);
      return part;
    }
  }

  const Elements* rows_ = nullptr;
  const StreamEntries* entries_ = nullptr;  // if the parts are entries
  Elements::Place first_;
  uint64_t rank_ = 0;
  uint64_t size_ = 0;
};

}  // namespace kvorum::storage
