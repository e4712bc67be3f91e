#include "storage/log/recovery_early_start.h"

#include <string>

#include "storage/log/recovery_scan.h"

namespace kvorum::storage {
namespace {

absl::StatusOr<bool> start_is_synced(FileSystem& files, const RecoveryOptions& options,
                                     const SegmentFile& segment) {
  if (options.mark.has_value() && options.mark->name.boot == segment.header.boot &&
      options.mark->name.segment >= segment.number) {
    return true;
  }
  // A standalone node's snapshot waits for the log's sync.
  if (!options.member && segment.header.first_lsn <= options.cut.lsn.next()) return true;
  const auto file = files.open(segment.path, OpenMode::kRead);
  if (!file.ok()) return file.status();
  const auto scan = scan_tail(**file, {.instance = options.identity.instance,
                                       .segment = segment.number,
                                       .boot = segment.header.boot,
                                       .recycled_bytes = segment.start.recycled_bytes,
                                       .file_bytes = segment.file_bytes});
  if (!scan.ok()) return scan.status();
  return scan->beyond == Beyond::kSynced;
}

absl::StatusOr<bool> has_frames_up_to(FileSystem& files, const InstanceId& instance,
                                      const SegmentFile& segment, uint64_t end) {
  const auto file = files.open(segment.path, OpenMode::kRead);
  if (!file.ok()) return file.status();
  (*file)->forget_cached(0, 0);  // after a failed sync the page cache may hold more than the disk
  std::string bytes;
  const auto read = [&](uint64_t at, uint64_t size) {
    bytes.resize(size);
    const auto got = (*file)->read_at(at, bytes.data(), size);
    bytes.resize(got.value_or(0));
    return got.status();
  };
  for (uint64_t at = 0; at < end; at += bytes.size()) {
    FrameHeader header;
    if (absl::Status status = read(at, kFrameUnitBytes); !status.ok()) return status;
    if (decode_frame_header(instance, bytes, header) != FrameError::kNone ||
        header.segment != segment.number || header.offset != at ||
        header.boot != segment.header.boot) {
      return false;
    }
    if (const uint64_t size = frame_bytes(header.payload_bytes); size > bytes.size()) {
      if (absl::Status status = read(at, size); !status.ok()) return status;
    }
    if (check_frame_payload(instance, header, bytes) != FrameError::kNone) return false;
  }
  return true;
}

}  // namespace

absl::StatusOr<EarlyStart> judge_early_start(FileSystem& files, const RecoveryOptions& options,
                                             const SegmentFile& previous,
                                             const SegmentFile& newest) {
  if (!newest.start.early) return EarlyStart::kSettled;
  const auto synced = start_is_synced(files, options, newest);
  if (!synced.ok()) return synced.status();
  if (*synced) return EarlyStart::kSettled;
  const auto whole =
      has_frames_up_to(files, options.identity.instance, previous, newest.start.previous_end);
  if (!whole.ok()) return whole.status();
  return *whole ? EarlyStart::kUnsynced : EarlyStart::kBroken;
}

}  // namespace kvorum::storage
