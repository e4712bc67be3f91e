// Walks one segment file, frame by frame, and judges where it ends.
// Blocks on the disk; one thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/progress.h"
#include "storage/disk/file_system.h"
#include "storage/keyspace/effect.h"
#include "storage/log/frame.h"
#include "storage/log/record.h"

namespace kvorum::tools {

struct SegmentSummary {
  uint64_t frames = 0;
  uint64_t records = 0;
  uint64_t end = 0;  // of the valid part
  uint64_t file_bytes = 0;
  bool begun = false;       // has a valid start
  bool clean_stop = false;  // the last frame says that the log was closed here on purpose
  std::string tail;         // what follows the valid part, in words
};

// Is called for everything in a file, in order.
class LogVisitor {
 public:
  virtual ~LogVisitor() = default;
  // In an archive with several histories: the one whose records follow.
  virtual void history(std::string_view /*id*/) {}
  virtual void frame(const storage::FrameHeader& /*header*/) {}
  // What is in the frame.
  virtual void start(const storage::SegmentStart& /*start*/) {}
  virtual void hard_state(const storage::HardState& /*state*/, storage::Lsn /*membership*/) {}
  virtual void record(const storage::RecordView& /*record*/) {}
  // Of the record before it.
  virtual void effect(const storage::Effect& /*effect*/) {}
  // Of the valid part; what follows it, in words.
  virtual void end(uint64_t /*offset*/, std::string_view /*tail*/) {}
};

// kDataLoss names file, offset and reason of damage, after what is before it was shown.
// kNotFound: there is no such file, or a server has retired it during the walk.
[[nodiscard]] absl::StatusOr<SegmentSummary> walk_segment(storage::FileSystem& files,
                                                          const std::string& path,
                                                          LogVisitor& visitor,
                                                          base::Progress& progress);

// The same for a file of orphaned records (storage/log/orphan_file.h). Such a file is written
// completely before it gets its name, so it is damaged if its end is missing.
[[nodiscard]] absl::StatusOr<SegmentSummary> walk_orphan_file(storage::FileSystem& files,
                                                              const std::string& path,
                                                              LogVisitor& visitor,
                                                              base::Progress& progress);

}  // namespace kvorum::tools
