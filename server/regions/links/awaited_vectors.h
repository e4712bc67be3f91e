// A rising series of steps, such as log positions or rounds. Each step comes with a version vector,
// and is reached once a region has everything in that vector. Pure.
#pragma once

#include <algorithm>
#include <cstddef>
#include <deque>
#include <utility>

#include "storage/regions/version_vector.h"

namespace kvorum::server {

template <class Step>
class AwaitedVectors {
 public:
  // If the queue is full, the new step replaces the last one.
  void add(Step step, storage::VersionVector needed) {
    constexpr size_t kMostAwaited = 4096;
    if (awaited_.size() == kMostAwaited) awaited_.pop_back();
    awaited_.emplace_back(step, std::move(needed));
  }
  void follow(const storage::VersionVector& has) {
    for (; !awaited_.empty() && has.covers(awaited_.front().second); awaited_.pop_front()) {
      reached_ = std::max(reached_, awaited_.front().first);
    }
  }
  void forget_awaited() { awaited_.clear(); }

  [[nodiscard]] Step reached() const { return reached_; }
  [[nodiscard]] bool any_awaited() const { return !awaited_.empty(); }

 private:
  std::deque<std::pair<Step, storage::VersionVector>> awaited_;
  Step reached_{0};
};

// A region's progress by two measures: what it has logged, and what its clients can see.
template <class Step>
struct LoggedAndShown {
  Step logged{0}, shown{0};
};

}  // namespace kvorum::server
