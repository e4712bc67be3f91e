// Reads the region records of this node's log in order, from memory or from the segments. Belongs
// to the loop; the background thread reads the disk, one slice ahead.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "server/engine/host/host.h"
#include "server/engine/log/record_log.h"
#include "storage/regions/region_record.h"
#include "storage/regions/region_state.h"

namespace kvorum::server {

class BacklogCursor {
 public:
  enum class Stop : uint8_t {
    kAtEnd,
    kEnough,  // the caller has said so
    kWaits,   // for the disk; the turn in which it is done will end as any other
    kFailed,  // see status()
  };

  // It may be destroyed at any time. REQUIRES: this node leads, and undoes no record meanwhile.
  BacklogCursor(Host& host, RecordLog& log, storage::RegionId self,
                const storage::Checkpoint& from);

  // Calls `visit` for those in the records up to `last`. After each record of the log it asks
  // `enough`.
  Stop read(storage::Lsn last, absl::FunctionRef<void(const storage::RegionRecord&)> visit,
            absl::FunctionRef<bool()> enough);
  // The last record of the log that was read.
  [[nodiscard]] storage::Lsn position() const { return position_; }
  [[nodiscard]] const absl::Status& status() const { return status_; }

 private:
  struct DiskJob;

  // False: there is none yet.
  bool take_slice();
  void read_from_disk(storage::Lsn first);

  Host& host_;
  RecordLog& log_;
  storage::NoteReader notes_;
  storage::Lsn position_;
  absl::Status status_;
  std::string slice_;
  size_t slice_read_ = 0;  // bytes; the record there is the next one
  std::shared_ptr<DiskJob> job_;
};

}  // namespace kvorum::server
