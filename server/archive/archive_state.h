// What a leader knows of its archive during one term. Pure; times are monotonic.
#pragma once

#include <algorithm>
#include <cstdint>

#include "storage/archive/continuation.h"

namespace kvorum::server {

class ArchiveState {
 public:
  enum class Phase : uint8_t {
    kSurveying,   // the store has to be listed, and nothing is uploaded
    kNeedsChain,  // the log waits for a snapshot that begins a chain
    kRepairing,   // the log goes on, but objects are lost: only a new snapshot makes it restorable
    kCurrent,
  };

  explicit ArchiveState(int64_t now_us) : since_us_(now_us), uptime_offset_ms_(-now_us / 1000) {}

  [[nodiscard]] bool is(Phase phase) const { return phase_ == phase; }
  [[nodiscard]] int64_t since_us() const { return since_us_; }  // in this phase
  [[nodiscard]] bool takes_log() const { return is(Phase::kRepairing) || is(Phase::kCurrent); }
  // Unless takes_log(), this is the chain that was left behind, or zeros.
  [[nodiscard]] const storage::Continuation& chain() const { return chain_; }
  [[nodiscard]] const storage::RecordMark& tip() const { return chain_.tip; }
  // The archive has every write up to this record. Those after the tip are idle (idle_record.h).
  [[nodiscard]] storage::Lsn covered() const { return std::max(tip().lsn, idle_until_); }
  [[nodiscard]] uint64_t uptime_ms(int64_t now_us) const {
    return static_cast<uint64_t>(now_us / 1000 + uptime_offset_ms_);
  }
  // Of the log objects that this leader has uploaded, before compression.
  [[nodiscard]] uint64_t plain_bytes() const { return plain_bytes_; }
  // Also before compression. A listing has only stored sizes, so the objects of earlier leaders are
  // taken to have shrunk as much as this one's.
  [[nodiscard]] uint64_t log_bytes_since_snapshot() const;

  void survey_again(int64_t now_us);
  void continue_at(const storage::Continuation& found, int64_t now_us);
  // There is no chain, or the log cannot go on from its tip.
  void need_chain(int64_t now_us);
  void objects_lost(int64_t now_us);
  void log_read(storage::Lsn last);
  void log_uploaded(const storage::ArchiveObject& object, uint64_t plain_bytes);
  void chain_begun(const storage::ArchiveObject& snapshot, int64_t now_us);
  // A snapshot that does not begin a chain. `plain_bytes`: plain_bytes() when its upload began.
  void snapshot_uploaded(const storage::ArchiveObject& snapshot, uint64_t plain_bytes,
                         int64_t now_us);

 private:
  void enter(Phase phase, int64_t now_us);

  Phase phase_ = Phase::kSurveying;
  int64_t since_us_;
  int64_t uptime_offset_ms_;
  storage::Continuation chain_;
  storage::Lsn idle_until_{0};
  uint64_t plain_bytes_ = 0, stored_bytes_ = 0;  // of this leader's log objects
  uint64_t counted_from_ = 0;                    // `plain_bytes_` at the newest snapshot or survey
};

}  // namespace kvorum::server
