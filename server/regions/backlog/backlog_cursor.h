// Reads the RegionRecords in this node's log, in log order. Belongs to the loop.
#pragma once

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "server/engine/log/log_scan.h"
#include "storage/regions/region_record.h"
#include "storage/regions/region_state.h"

namespace kvorum::server {

class BacklogCursor {
 public:
  using Stop = LogScan::Stop;

  // The cursor may be destroyed at any time. REQUIRES: no record is undone while it exists.
  BacklogCursor(Host& host, RecordLog& log, storage::RegionId self, const storage::Checkpoint& from)
      : scan_(host, log, from.lsn), notes_(self, from.vector[self]) {}

  // Visits the region records up to lsn `last`. Stops after any log record if `enough` is true.
  Stop read(storage::Lsn last, absl::FunctionRef<void(const storage::RegionRecord&)> visit,
            absl::FunctionRef<bool()> enough);

  // The last record of the log that was read.
  [[nodiscard]] storage::Lsn position() const { return scan_.position(); }
  [[nodiscard]] const absl::Status& status() const {
    return malformed_.ok() ? scan_.status() : malformed_;
  }

 private:
  LogScan scan_;
  storage::NoteReader notes_;
  absl::Status malformed_;
};

}  // namespace kvorum::server
