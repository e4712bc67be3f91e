// The segments of a data directory as recovery finds them: every file's first frame, read and
// judged. Blocks on the disk; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "storage/disk/file_system.h"
#include "storage/log/frame.h"
#include "storage/log/recovery.h"

namespace kvorum::storage {

struct SegmentFile {
  uint64_t number = 0;
  std::string path;
  uint64_t file_bytes = 0;
  bool begun = false;  // its first frame is a valid start of this segment
  FrameHeader header;  // of the start
  SegmentStart start;
};

// What is known of a newest segment that began before the last one was synced.
enum class EarlyStart : uint8_t {
  kSettled,   // there is none, or its start is synced
  kUnsynced,  // perhaps not synced, but the segment before it is whole
  kBroken,    // perhaps not synced, and the segment before it lacks its end: it is taken out
};

struct SegmentList {
  std::vector<SegmentFile> begun;  // the log, in one piece, oldest first
  // Before a gap that a snapshot covers, or before the log began anew: nothing is read from them.
  std::vector<SegmentFile> older;
  std::optional<SegmentFile> unbegun;  // a last file without a valid start
  bool start_unreadable = false;       // it may have had one: no older start is in its place
  Position unbegun_claim;              // the newest record that its frames name
  EarlyStart early_start = EarlyStart::kSettled;
  std::vector<uint64_t> spares;
  size_t first = 0;           // in `begun`: the segment with the first record wanted
  uint64_t next_segment = 1;  // number of `unbegun`, or one more than any
  // Segments that an earlier start took out of the log, but crashed before it had put them aside.
  std::vector<uint64_t> taken_out;

  // For a member whose log is damaged or has a gap. `damage` says why; `beyond` is what follows
  // that place, oldest first, not part of the log. If `begun` is empty, the first wanted record is
  // missing.
  std::string damage;
  std::vector<SegmentFile> beyond;
  bool claim_unknown = false;  // the newest segment is missing
};

// Errors as RecoveryReader::open's; for a member damage is not an error.
[[nodiscard]] absl::StatusOr<SegmentList> list_segments(FileSystem& files,
                                                        const RecoveryOptions& options);

}  // namespace kvorum::storage
