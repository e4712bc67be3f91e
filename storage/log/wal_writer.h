// The disk side of the WAL: the segment being written, and how the next one begins. Driven by one
// job at a time (wal_job.h), on whatever thread that runs.
//
// No write touches a sector that holds synced frames: a sync is preceded by padding up to the end
// of the sector, or else it is the last one of its segment.
//
// Errors: kResourceExhausted only if the disk was full and nothing of the call took effect;
// every other error, and any failed sync of records whatever its reason, ends the process and is
// never retried.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "storage/disk/file_system.h"
#include "storage/disk/types.h"
#include "storage/log/end_mark.h"
#include "storage/log/frame.h"
#include "storage/log/identity.h"
#include "storage/log/sync_job.h"

namespace kvorum::storage {

// What a segment's first frame says about the log before it.
struct LogState {
  HardState hard_state;
  Lsn membership{0};
  Position last;
  Hlc last_hlc{0};
  Lsn commit{0};
  // RecoveredLog's doubt, as long as it is not resolved.
  Position claim;
  bool claim_unknown = false;
  bool cut_by_damage = false;
};

class WalWriter {
 public:
  struct Options {
    std::string directory;
    Identity identity;
    std::array<uint8_t, 16> kernel_boot{};
    bool marks_end = false;
    uint64_t (*monotonic_us)() = nullptr;  // null: syncs are not timed
    uint64_t segment_bytes = 0;            // how large a segment is meant to become
    uint64_t grow_bytes = 0;               // how far a file may grow ahead of the frames
    uint64_t sector_bytes = kFrameUnitBytes;
    uint64_t next_segment = 1;
    bool next_segment_exists = false;  // as a file without a valid start
    uint64_t previous_segment = 0;     // of the log; 0: there is none
    uint64_t previous_end = 0;         // of that segment
  };

  // `files` outlives the writer.
  WalWriter(FileSystem& files, Options options);

  // For the segments to come, and how far the current one's file grows.
  void set_sizes(uint64_t segment_bytes, uint64_t grow_bytes);
  // Whether the policy is to sync each write. Only then does a file grow ahead, and get direct
  // writes.
  void set_always_syncs(bool always);

  // Syncs and closes the current segment, then begins the next one, durably: in the spare file of
  // that number where given, else in a new file. `restart`: it continues no other. `spare` is reset
  // when it was used. After kResourceExhausted the old segment is closed all the same.
  absl::Status begin_segment(const LogState& state, std::optional<uint64_t>& spare,
                             bool restart = false);
  // The same without waiting for the disk: the new segment's first sync makes up for that. After
  // kResourceExhausted the old segment is synced. REQUIRES: may_begin_early().
  absl::Status begin_segment_early(const LogState& state, std::optional<uint64_t>& spare);
  // Records are acknowledged before their sync, and the current segment's start is synced.
  bool may_begin_early() const {
    return takes_frames() && !start_unsynced() && (!options_.marks_end || marks_unsynced_segment());
  }
  bool start_unsynced() const { return open() && synced_ == 0; }

  // Fills in what the writer knows (segment, offset, boot, batch, synced-up-to) and seals the
  // frame. `at` is where the frame will stand.
  void seal(const FrameHeader& header, uint64_t at, char* frame, size_t size);
  // The same for a frame in pieces: writes only its header.
  void seal_header(const FrameHeader& header, uint64_t at, char* to, PayloadChecksum checksum);

  // Sealed frames that fill the rest of the sector from `at` on; valid until the next call. `last`
  // is the newest record before them.
  std::string_view padding(uint64_t at, Position last, Lsn commit);

  // Writes whole frames at the end. On kResourceExhausted nothing of them is left, and that is
  // synced; the file keeps the blocks that it had. REQUIRES: takes_frames().
  absl::Status write(std::span<const std::string_view> frames);
  absl::Status sync();
  // A sync of all frames so far, whose newest record is `last`, to run beside later writes.
  // REQUIRES: the last sector is padded.
  std::unique_ptr<SyncJob> make_sync_job(Position last) const;
  // Takes note of that sync when it has run, and returns its error.
  absl::Status note_sync(const SyncJob& job);
  // Begins to write unsynced frames to the disk, a full MiB at a time. That keeps syncs short. With
  // `never`, replies wait for the one at the end of a segment.
  void write_back();
  // True if so many bytes of unsynced frames need no write_back(), and no new name of the end mark.
  bool stays_in_page_cache(uint64_t bytes) const;

  // Names this segment in the end mark, before frames are written. `syncs`: they are synced at
  // once.
  absl::Status mark_segment(bool syncs);
  // After they are written, and before they are acknowledged.
  absl::Status mark_progress(const LogState& state, bool clean_stop);
  // After an error that ends the process.
  void mark_failure() { mark_.distrust_cache(); }
  bool marked_unsynced() const { return mark_.name().state == EndMark::State::kUnsynced; }

  const Identity& identity() const { return options_.identity; }  // also while a job is out
  uint64_t segment() const { return segment_; }
  uint64_t end() const { return end_; }
  uint64_t synced() const { return synced_; }
  uint64_t file_bytes() const { return file_bytes_; }
  bool open() const { return file_ != nullptr; }
  // False also after a sync inside a sector: the log has to go on in the next segment.
  bool takes_frames() const { return open() && synced_ % options_.sector_bytes == 0; }
  bool next_segment_exists() const { return options_.next_segment_exists; }
  uint64_t syncs() const { return syncs_; }
  uint64_t last_sync_us() const { return last_sync_us_; }
  // Free bytes on the file system when this last found no room. Other processes may use them.
  uint64_t free_when_full() const { return free_when_full_; }

 private:
  FrameHeader placed(FrameHeader header, uint64_t at);
  absl::Status open_next(std::optional<uint64_t>& spare);
  absl::Status write_start(const LogState& state, bool early);
  bool marks_unsynced_segment() const;
  void leave_segment();
  uint64_t zeros_to_sector_end(uint64_t written) const;
  absl::Status write_zeros(uint64_t begin, uint64_t end);
  absl::Status take_back(uint64_t size);
  absl::Status sync_failure(const absl::Status& status) const;
  absl::Status count_sync(const SegmentSyncer::Outcome& outcome);
  void close_file();
  void note_full();
  // The end has moved by `written` bytes: where that grew the file, grows it further at once.
  absl::Status grow_ahead(uint64_t written);

  FileSystem& files_;
  Options options_;
  EndMarkWriter mark_;
  Position synced_last_, required_;  // the newest synced record; EndMark::Progress::required
  std::shared_ptr<File> file_;
  std::shared_ptr<SegmentSyncer> syncer_;  // of file_
  std::string padding_;
  uint64_t segment_ = 0;
  uint64_t end_ = 0;           // of the frames written
  uint64_t synced_ = 0;        // ≤ end_
  uint64_t written_back_ = 0;  // synced, or on its way to the disk
  uint64_t file_bytes_ = 0;
  bool always_syncs_ = false;
  bool mark_lags_ = false;  // after an early start, it still names the segment before
  bool may_grow_ = true;    // ahead, in this segment: the disk has room
  uint64_t batch_ = 0;
  uint64_t syncs_ = 0;
  uint64_t last_sync_us_ = 0;
  uint64_t free_when_full_ = 0;
};

}  // namespace kvorum::storage
