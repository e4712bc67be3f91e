// Looks at what follows the last valid frame of a segment, for the rows of recovery_table.h.
// Pure but for reading the file; any thread.
#pragma once

#include <cstdint>
#include <optional>

#include "absl/status/statusor.h"
#include "storage/disk/file_system.h"
#include "storage/log/frame.h"
#include "storage/log/recovery_table.h"

namespace kvorum::storage {

struct ScanPlace {
  InstanceId instance{};
  uint64_t segment = 0;
  uint64_t boot = 0;            // of the segment's start; 0: it has no valid start, any boot counts
  uint64_t recycled_bytes = 0;  // size of the file before this segment began in it
  uint64_t file_bytes = 0;
  uint64_t offset = 0;  // where the next frame should be
  // The disk's sector size, if the writer appended to sectors with synced frames; else 0.
  uint64_t shared_sector_bytes = 0;
};

struct TailScan {
  AtEnd at = AtEnd::kEndOfFile;
  Beyond beyond = Beyond::kNothing;
  uint64_t torn_end = 0;  // end of what the segment's last writes may have left; ≥ offset
  Position claim;         // newest record that a valid header from `offset` on names; zeros: none
  // There is a damaged header after the last valid one, so the last records are not known.
  bool claim_unknown = false;
  // Something before the last valid header cannot be read: another header, or a hard state.
  bool missed = false;
  HardState hard_state;           // newest that can be read from `offset` on
  std::optional<Lsn> membership;  // with the last of them
};

// Reads the rest of the file.
[[nodiscard]] absl::StatusOr<TailScan> scan_tail(const File& file, const ScanPlace& place);

}  // namespace kvorum::storage
