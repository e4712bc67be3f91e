// Waits until the disk has room for a copy, so that the source does not make one in vain. Belongs
// to the loop.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "server/engine/keys/task_context.h"
#include "server/migration/source/spool.h"

namespace kvorum::server {

class Persistence;

class RoomSearch {
 public:
  // `bytes`: the size that did not fit. A trial file is written at `path`, and removed.
  RoomSearch(TaskContext& task, Persistence& persistence, std::string path, uint64_t bytes)
      : task_(task), persistence_(persistence), path_(std::move(path)), bytes_(bytes) {}

  // Call it at each tick until it is true.
  [[nodiscard]] bool found();

 private:
  TaskContext& task_;
  Persistence& persistence_;
  const std::string path_;
  const uint64_t bytes_;
  std::optional<Spool> trial_;
  int64_t next_trial_us_ = 0;  // monotonic
};

}  // namespace kvorum::server
