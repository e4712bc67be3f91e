#include "server/engine/host/memory_budget.h"

#include <algorithm>

#include "server/engine/host/allocator.h"
#include "server/engine/options/memory_limit.h"

namespace kvorum::server {

MemoryBudget::MemoryBudget(Host& host, const Options& options)
    : allocator_(options.memory_limit == 0 ? nullptr : host.allocator()) {
  if (allocator_ == nullptr) return;
  const HeapMarks marks = heap_marks(options);
  from_bytes_ = std::max(allocator_->use().active_bytes, marks.tight_bytes);
  // Even a heap that is already full may grow by 2 %, so that clients are still served.
  to_bytes_ = std::max(marks.full_bytes, from_bytes_ + marks.full_bytes / 50);
}

double MemoryBudget::used() const {
  if (allocator_ == nullptr) return 0;
  const uint64_t bytes = std::max(allocator_->use().active_bytes, from_bytes_);
  return static_cast<double>(bytes - from_bytes_) / static_cast<double>(to_bytes_ - from_bytes_);
}

int64_t MemoryBudget::catch_up_us(double done) const {
  constexpr double kLongestUs = 50'000, kLagOfLongest = 0.5;
  return static_cast<int64_t>(kLongestUs * std::clamp((used() - done) / kLagOfLongest, 0.0, 1.0));
}

}  // namespace kvorum::server
