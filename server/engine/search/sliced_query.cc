#include "server/engine/search/sliced_query.h"

#include <string>

#include "server/engine/host/allocator.h"
#include "server/engine/host/memory_budget.h"
#include "server/engine/keys/key_access.h"

namespace kvorum::server {

SlicedQuery::SlicedQuery(TaskContext& task, uint64_t timeout_ms, bool is_alone)
    : task_(task),
      budget_([this](size_t bytes) { return check_limits(bytes); }),
      timeout_ms_(timeout_ms),
      is_alone_(is_alone),
      begun_us_(task.host.stopwatch_us()) {}

void SlicedQuery::work(TimeSlice* slice) {
  if (is_done()) return;
  slice_ = slice;
  is_working_ = has_begun_ = true;
  begun_us_ = task_.host.stopwatch_us();
  budget_.set_slice_over(false);
  is_complete_ = proceed();
  is_working_ = false;
  worked_us_ += task_.host.stopwatch_us() - begun_us_;
}

// It is also called while the query is prepared, and when a write makes it judge a key.
absl::Status SlicedQuery::check_limits(size_t bytes) {
  if (!has_room(bytes)) return absl::ResourceExhaustedError(std::string(kNoRoomToWork));
  if (!is_working_ && has_begun_) return absl::OkStatus();
  if (is_working_ && slice_ != nullptr) budget_.set_slice_over(slice_->over_now());
  const auto spent_ms =
      static_cast<uint64_t>(worked_us_ + task_.host.stopwatch_us() - begun_us_) / 1000;
  const bool in_time = timeout_ms_ == 0 || spent_ms < timeout_ms_;
  return in_time ? absl::OkStatus() : absl::DeadlineExceededError("Timeout limit was reached");
}

// Looking at the heap takes time, and a full node must still answer usual searches. So a query gets
// its first step unchecked, unless that could add up with the steps of others.
bool SlicedQuery::has_room(size_t bytes) {
  Allocator* const allocator = task_.options.memory_limit == 0 ? nullptr : task_.host.allocator();
  if (allocator == nullptr) return true;
  const auto step = static_cast<int64_t>(MemoryBudget::notable_bytes(task_.options));
  if (room_until_ == 0 && is_alone_) room_until_ = allocator->taken_bytes() + step;
  const int64_t wanted = allocator->taken_bytes() + static_cast<int64_t>(bytes);
  if (room_until_ != 0 && wanted <= room_until_) return true;
  room_until_ = wanted + step;
  // A write that makes it judge a key is going through the searches, so none of them may end now.
  if (!is_working_ && has_begun_) return task_.heap_room.has(bytes);
  return task_.heap_room.make_for_search(bytes);
}

}  // namespace kvorum::server
