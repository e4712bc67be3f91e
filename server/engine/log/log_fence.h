// For work that takes several turns of the loop and builds on records that may not be committed
// yet. It makes a fence when it begins, and gives up when that no longer holds. Belongs to the
// loop.
#pragma once

#include "server/engine/log/record_log.h"

namespace kvorum::server {

class LogFence {
 public:
  explicit LogFence(const RecordLog& log) : log_(log), begun_(log.generation()) {}

  // No record was undone, and this node has neither begun nor ceased to lead.
  [[nodiscard]] bool holds() const { return log_.generation() == begun_; }
  // For work that a follower can finish too.
  [[nodiscard]] bool nothing_undone() const { return log_.generation_of_last_undo() <= begun_; }

 private:
  const RecordLog& log_;
  const uint64_t begun_;
};

}  // namespace kvorum::server
