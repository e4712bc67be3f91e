// Bounds the time and the memory of one query. Once it is spent, all loops end early, and their
// results mean nothing. It also tells a query when to let other clients have the loop. One thread.
#pragma once

#include <cstddef>
#include <functional>
#include <utility>

#include "absl/status/status.h"
#include "base/long_work.h"

namespace kvorum::search {

// See QueryBudget::spend(). A search in a large B-tree misses the cache a few times.
inline constexpr size_t kStepsPerLookup = 8, kTreeSteps = 4 * kStepsPerLookup;

class QueryBudget {
 public:
  // Is asked now and then, with the bytes that are about to be allocated. An error ends the query.
  using Check = std::function<absl::Status(size_t bytes)>;

  explicit QueryBudget(Check check) : check_(std::move(check)) {}

  // A step takes some ten nanoseconds. False: stop.
  bool spend(size_t steps = 1) {
    constexpr size_t kStepsPerCheck = 8192;
    return (steps_ += steps) - checked_steps_ < kStepsPerCheck ? status_.ok() : check_limits(0);
  }
  [[nodiscard]] size_t spent_steps() const { return steps_; }
  // Call it before allocating.
  bool may_allocate(size_t bytes) {
    constexpr size_t kNotableBytes = 64 << 10;
    return bytes < kNotableBytes ? spend(1 + bytes / 16) : check_limits(bytes);
  }
  // At once. spend() and may_allocate() do it only now and then.
  bool check_limits(size_t bytes) {
    checked_steps_ = steps_;
    base::keep_alive();
    if (status_.ok()) status_ = check_(bytes);
    return status_.ok();
  }
  void fail(const absl::Status& error) { status_.Update(error); }
  // Ask it wherever the query can be left and taken up again. Also true after an error.
  [[nodiscard]] bool must_pause() const { return slice_is_over_ || !status_.ok(); }
  void set_slice_over(bool over) { slice_is_over_ = over; }
  [[nodiscard]] const absl::Status& status() const { return status_; }

 private:
  const Check check_;
  size_t steps_ = 0, checked_steps_ = 0;
  bool slice_is_over_ = false;
  absl::Status status_;
};

}  // namespace kvorum::search
