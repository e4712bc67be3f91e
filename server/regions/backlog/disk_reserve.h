// Reserves disk space so that a single-node region can recover from a full disk. To free its
// backlog (the log kept for other regions) the node must first log a new term, a removal or the
// returning region's records, and a new RegionMark. The reserve is a spare log segment, so a
// restart uses it automatically; a running node deletes it to get the space. Belongs to the loop.
#pragma once

#include <cstdint>

#include "server/engine/keys/task_context.h"

namespace kvorum::server {

class Persistence;

class DiskReserve {
 public:
  DiskReserve(TaskContext& task, Persistence& persistence)
      : task_(task), persistence_(persistence) {}

  // Call it often while the disk has room. Makes the reserve in the background if it is missing.
  void keep();
  // Deletes the reserve file in the background.
  void release();
  // The backlog still needs the released room, so clients' writes must not take it.
  [[nodiscard]] bool in_use() const;

 private:
  TaskContext& task_;
  Persistence& persistence_;
  int64_t next_look_us_ = 0;  // when keep() next checks the file (monotonic); 0 at first
  bool releasing_ = false;
  uint64_t released_bytes_ = 0;
  storage::Lsn released_for_{0};  // RegionStatus::backlog_from at release()
};

}  // namespace kvorum::server
