// Marks that rise, such as places in the log or rounds, each of which is reached once a version
// vector covers the one that belongs to it. Pure.
#pragma once

#include <algorithm>
#include <cstddef>
#include <deque>
#include <utility>

#include "storage/regions/version_vector.h"

namespace kvorum::server {

template <class Mark>
class AwaitedVectors {
 public:
  // When very many wait, the newest one replaces the one before it.
  void add(Mark mark, storage::VersionVector needed) {
    constexpr size_t kMostAwaited = 4096;
    if (awaited_.size() == kMostAwaited) awaited_.pop_back();
    awaited_.emplace_back(mark, std::move(needed));
  }
  void follow(const storage::VersionVector& has) {
    for (; !awaited_.empty() && has.covers(awaited_.front().second); awaited_.pop_front()) {
      reached_ = std::max(reached_, awaited_.front().first);
    }
  }
  void forget_awaited() { awaited_.clear(); }

  [[nodiscard]] Mark reached() const { return reached_; }
  [[nodiscard]] bool any_awaited() const { return !awaited_.empty(); }

 private:
  std::deque<std::pair<Mark, storage::VersionVector>> awaited_;
  Mark reached_{0};
};

// How far a region is by the two measures of docs/internals/region-protocol.md, Long merges.
template <class Mark>
struct LoggedAndShown {
  Mark logged{0}, shown{0};
};

}  // namespace kvorum::server
