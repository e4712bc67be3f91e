// Keeps the first matches in an order, and sorts them a little at a time. Ties go by the stamp of
// the key's last change, and then by the key. So all nodes give the same pages. Belongs to the
// node's loop.
#pragma once

#include <cmath>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "storage/search/kept_values.h"
#include "storage/search/query_budget.h"

namespace kvorum::search {

// What is known of a match besides its value. Most need no `more`.
struct Result {
  struct More {
    std::optional<std::string> sort_text;
    std::vector<double> distances;  // see Match
  };

  DocumentNumber document = 0;
  storage::Hlc stamp{0};
  double score = 0;
  double sort_number = NAN;  // NaN: it has none
  std::unique_ptr<More> more = nullptr;
};

struct Order {
  enum class By : uint8_t { kAge, kScore, kNumber, kText, kDistance };

  By by = By::kAge;
  bool descending = false;
  size_t distance = 0;  // which of More::distances
};

class Ranking {
 public:
  Ranking(Order order, uint64_t wanted, const KeptValues& values, QueryBudget& budget)
      : order_(order), wanted_(wanted), values_(values), budget_(budget) {}

  // The last of them once there are as many as wanted; else null.
  [[nodiscard]] const Result* last_if_full() const {
    return results_.size() == wanted_ && wanted_ != 0 ? &results_.front() : nullptr;
  }
  // Returns the document that is not among the first any more, which may be this one.
  std::optional<DocumentNumber> add(Result result);
  // Call it after the last add(). False: it has paused.
  bool sort();
  // REQUIRES: sort() is done, and size() > 0.
  Result take_first();
  // REQUIRES: sort() is done, and place < size().
  [[nodiscard]] DocumentNumber document_at(size_t place) const { return results_[place].document; }

  [[nodiscard]] size_t size() const { return results_.size(); }
  // Frees up to `max` results. True: there are more.
  bool release(size_t max);

 private:
  [[nodiscard]] bool comes_before(const Result& a, const Result& b) const;
  [[nodiscard]] bool is_older(const Result& a, const Result& b) const;

  const Order order_;
  const uint64_t wanted_;
  const KeptValues& values_;
  QueryBudget& budget_;
  std::deque<Result> results_;  // a heap whose top is the last of them; then the sorted ones
  size_t heap_size_ = 0;
};

}  // namespace kvorum::search
