// Decides when this node checks the archive for other histories, and records there that its cluster
// still runs (ArchiveJobs::note_other_histories). An idle cluster uploads nothing, so without that
// record a later restore would mistake a test restore for the cluster's successor. The archiver
// runs the job. Belongs to the loop.
#pragma once

#include <cstdint>
#include <optional>

#include "server/engine/keys/task_context.h"
#include "storage/archive/store.h"

namespace kvorum::server {

class HistoryWatch {
 public:
  // `store` must outlive this object.
  HistoryWatch(const TaskContext& task, const storage::ArchiveStore& store)
      : task_(task), store_(store) {}

  // The first look of a leader comes one interval after this call.
  void note_new_leadership() { postpone_leader_look(); }
  void note_log_upload();

  // For a leader that can start the job now. True: start it. The next interval then begins.
  [[nodiscard]] bool poll_as_leader();
  // For each tick of any node: a cluster that has lost its majority still runs, so each of its
  // members looks. `uploads`: this node works on the archive as a leader or former leader.
  // `can_start`: the job could start now. True: start it.
  [[nodiscard]] bool poll_without_leader(bool uploads, bool can_start);

 private:
  void postpone_leader_look() { next_leader_look_us_ = now_us() + interval_us(); }
  [[nodiscard]] bool format_allows_notes() const;
  [[nodiscard]] int64_t interval_us() const;
  [[nodiscard]] int64_t now_us() const { return task_.clock.monotonic_us(); }

  const TaskContext& task_;
  const storage::ArchiveStore& store_;
  int64_t next_leader_look_us_ = 0;                 // monotonic
  std::optional<int64_t> next_leaderless_look_us_;  // nullopt while there is a leader
};

}  // namespace kvorum::server
