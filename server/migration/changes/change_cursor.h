// Reads the committed changes after a position for CHANGES, after checking that the position
// belongs to this cluster's log. Belongs to the loop.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "server/engine/keys/task_context.h"
#include "server/engine/log/log_scan.h"
#include "server/migration/changes/change_position.h"
#include "server/migration/changes/change_reply.h"
#include "server/migration/changes/large_record.h"

namespace kvorum::server {

enum class ReadProgress : uint8_t {
  kAtEnd,
  kMore,    // enough was read for one reply
  kWaits,   // for the disk, or until this node has reached the position
  kFailed,  // permanently
};

// The positions after this node's newest committed record, and before its oldest one.
[[nodiscard]] ChangePosition newest_change_position(const RecordLog& log);
[[nodiscard]] ChangePosition oldest_change_position(const RecordLog& log);

class ChangeCursor {
 public:
  // `large_records` outlives each call of read().
  ChangeCursor(TaskContext& task, LargeRecords& large_records, const ChangePosition& position)
      : task_(task), large_records_(large_records), position_(position) {}

  // Adds whole records, or one part of a large record, to the reply.
  ReadProgress read(ChangeReply& reply);
  [[nodiscard]] const ChangePosition& position() const { return position_; }
  // The reply after kFailed.
  [[nodiscard]] const std::string& error() const { return error_; }
  // True if this node is known to have more records for the cursor.
  [[nodiscard]] bool reads_disk() const {
    return large_ != nullptr ||
           (scan_.has_value() && scan_->position() < newest_settled(task_.log).position.lsn);
  }

 private:
  // False: this node has not reached the position yet, or there is an error.
  bool begin(const SettledRecord& settled);
  // False, with an error, if the position names another record.
  bool confirm(storage::Term term, std::optional<storage::Hlc> stamp);
  ReadProgress read_next(ChangeReply& reply);
  ReadProgress read_records(const SettledRecord& settled, ChangeReply& reply);
  ReadProgress read_part(ChangeReply& reply);

  TaskContext& task_;
  LargeRecords& large_records_;
  ChangePosition position_;
  std::optional<LogScan> scan_;
  // The large record that is being returned in parts, and the position of its next part.
  std::shared_ptr<LargeRecord> large_;
  ChangePosition next_part_;
  std::string error_;
};

}  // namespace kvorum::server
