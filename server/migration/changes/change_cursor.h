// Reads the committed changes after a position, once it has made sure that the position is of this
// history. Belongs to the loop.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "server/engine/log/log_scan.h"
#include "server/engine/node.h"
#include "server/migration/changes/change_position.h"
#include "server/migration/changes/change_reply.h"

namespace kvorum::server {

// What a reader of changes has come to.
enum class ReadProgress : uint8_t {
  kAtEnd,
  kMore,    // it has done enough for one reply
  kWaits,   // for the disk, or until this node has come to the position
  kFailed,  // for good
};

// After the newest committed record that this node has, and before the oldest.
[[nodiscard]] ChangePosition newest_change_position(const RecordLog& log);
[[nodiscard]] ChangePosition oldest_change_position(const RecordLog& log);

class ChangeCursor {
 public:
  ChangeCursor(Node& node, const ChangePosition& position) : node_(node), position_(position) {}

  // Whole records only.
  ReadProgress read(ChangeReply& reply);
  [[nodiscard]] const ChangePosition& position() const { return position_; }
  // The reply after kFailed.
  [[nodiscard]] const std::string& error() const { return error_; }
  // It knows that this node has records for it.
  [[nodiscard]] bool reads_disk() const {
    return scan_.has_value() && scan_->position() < newest_settled(node_.log()).position.lsn;
  }
  // It needs the log after this record.
  [[nodiscard]] storage::Lsn needs_after() const;

 private:
  // False: not yet, or never.
  bool begin(const SettledRecord& settled);
  // False, with an error, if the position names another record.
  bool confirm(storage::Term term, std::optional<storage::Hlc> stamp);

  Node& node_;
  ChangePosition position_;
  std::optional<LogScan> scan_;
  std::string error_;
};

}  // namespace kvorum::server
