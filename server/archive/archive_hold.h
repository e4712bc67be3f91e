// Keeps the part of the log that the archive lacks, however long it is: only a shortage of disk
// overrides a pin (Retention). A follower may be the next leader, so it keeps what its leader
// keeps. So does a node without the option while another member has it, as that member may need the
// log from this node. Belongs to the loop.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "server/engine/keys/task_context.h"

namespace kvorum::server {

class ArchiveHold {
 public:
  explicit ArchiveHold(TaskContext& task);

  // `archived`: the record at which the archive goes on, if this node leads and knows it. With 0,
  // a leader's hold stays where it is.
  void tick(storage::Lsn archived);
  // This node has failed to upload the record. So no leader should hand over to it for that.
  void note_lack_of(storage::Lsn record) { lacked_ = std::max(lacked_, record); }

 private:
  struct Sample {
    int64_t time_us = 0;  // monotonic
    storage::Lsn commit{0};
  };

  TaskContext& task_;
  // The newest archived record. It stays, as it proves that the archive ends in this log.
  storage::Lsn first_{1};
  storage::Lsn lacked_{0};
  LogPin pin_;
  std::optional<Sample> untold_since_;  // while the leader does not say what it keeps
};

}  // namespace kvorum::server
