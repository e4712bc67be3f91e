// The blocking half of a write to the WAL: made by Wal on the node's loop, run() outside it,
// handed back to Wal. A job shares nothing with the loop while it is out.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "storage/disk/file_system.h"
#include "storage/disk/types.h"
#include "storage/log/batch_records.h"
#include "storage/log/frame.h"
#include "storage/log/wal_writer.h"

namespace kvorum::storage {

// What a start does on disk before and after it begins its first segment. Both may be called again
// after a failure.
struct LogOpening {
  std::function<absl::Status()> before;
  std::function<absl::Status()> after;
};

// One gather write and one sync: hard state, records, padding or clean-stop marker, whichever there
// are. Where the segment is full the next one is begun first.
class WriteJob {
 public:
  // It only puts a few records into the page cache. Ask before run().
  bool is_brief() const;
  [[nodiscard]] bool syncs_records() const { return sync_ && !records_.empty(); }
  // Blocks on the disk. Call once.
  void run();

 private:
  friend class Wal;

  absl::Status begin_and_write();
  absl::Status perform(std::optional<uint64_t>& spare);
  absl::Status write_frames();
  void add_small_frame(FrameKind kind, Position last, std::string& frame, uint64_t& at);
  void add_records(uint64_t& at);
  absl::Status sync_earlier_frames();
  void add_padding(uint64_t at, Position last);
  absl::Status write_pieces();

  WalWriter* writer_ = nullptr;
  std::shared_ptr<const LogOpening> opening_;  // null once the log has begun
  std::vector<std::string_view> pieces_;

  bool begin_segment_ = false;
  bool begins_early_ = false;      // see WalWriter::begin_segment_early
  bool makes_cut_ = false;         // the segment to begin drops records that were written
  bool restart_ = false;           // and all before it
  std::optional<uint64_t> spare_;  // to be overwritten as the next segment
  // Another spare, which is only used if the disk is full.
  std::optional<uint64_t> last_resort_;
  uint64_t segment_bytes_ = 0, grow_bytes_ = 0;
  LogState before_;  // the log's state before this job
  std::optional<HardState> hard_state_;
  Lsn membership_{0};  // goes with it
  BatchRecords records_;
  Lsn first_lsn_{0};
  Position last_;  // newest record after this job
  Hlc last_hlc_{0};
  Lsn commit_{0};
  bool clean_stop_ = false;
  bool ends_segment_ = false;  // a membership is in `records_`
  bool sync_ = false;
  bool sync_follows_ = false;               // as a SyncJob: this job only pads for it
  std::unique_ptr<SyncJob> finished_sync_;  // since the last job; for the writer to note
  bool always_syncs_ = false;               // the policy

  std::array<char, kFrameHeaderBytes> records_header_{};
  std::string hard_state_frame_;
  std::string stop_frame_;

  // Outcome:
  absl::Status status_;
  uint64_t written_bytes_ = 0;  // of frames
  bool began_segment_ = false;
  bool found_full_ = false;  // the disk was full at the first try
  // A segment that this job began and then had no room to write to: it holds nothing but its start.
  struct Empty {
    uint64_t number = 0, end = 0, file_bytes = 0;
  };
  std::optional<Empty> left_empty_;
};

}  // namespace kvorum::storage
