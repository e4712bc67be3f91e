// The work for one reply of a search or an aggregate, which can be done in slices. Belongs to the
// loop.
#pragma once

#include <cstdint>

#include "server/engine/host/time_slice.h"
#include "server/engine/keys/task_context.h"
#include "storage/search/query_budget.h"

namespace kvorum::server {

class SlicedQuery {
 public:
  // `timeout_ms`: of its own work, for each reply; 0: none. `is_alone`: no other query holds
  // memory.
  SlicedQuery(TaskContext& task, uint64_t timeout_ms, bool is_alone);
  virtual ~SlicedQuery() = default;
  SlicedQuery(const SlicedQuery&) = delete;
  SlicedQuery& operator=(const SlicedQuery&) = delete;

  // Until the reply is complete, or the slice is over. Null: there is no slice.
  void work(TimeSlice* slice);
  // The reply is complete, or there is an error.
  [[nodiscard]] bool is_done() const { return is_complete_ || !status().ok(); }
  [[nodiscard]] const absl::Status& status() const { return budget_.status(); }
  // It has paused for another shard, and needs no slice until LongSearches::resume().
  [[nodiscard]] virtual bool awaits_shard() const { return false; }
  [[nodiscard]] int64_t worked_us() const { return worked_us_; }

  // Frees a little. True: there is more. Nothing else may be done with the job afterwards.
  virtual bool release() = 0;

 protected:
  // Goes on with the reply. False: it has paused.
  virtual bool proceed() = 0;
  void count_earlier_work(int64_t us) { worked_us_ += us; }
  void begin_next_reply() {
    is_complete_ = false;
    worked_us_ = 0;
  }

  TaskContext& task_;
  search::QueryBudget budget_;

 private:
  absl::Status check_limits(size_t bytes);
  bool has_room(size_t bytes);

  const uint64_t timeout_ms_;
  const bool is_alone_;
  bool is_complete_ = false, is_working_ = false, has_begun_ = false;
  TimeSlice* slice_ = nullptr;
  int64_t worked_us_ = 0, begun_us_ = 0;  // the latter of the running work()
  int64_t room_until_ = 0;                // of Allocator::taken_bytes(); 0: not looked at yet
};

}  // namespace kvorum::server
