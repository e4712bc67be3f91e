// Sends another region, the *peer*, the committed records that it lacks, in log order, and tracks
// from its acknowledgements how much of this log it has. Belongs to the loop.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "server/links/leader_connections.h"
#include "server/regions/backlog/backlog_cursor.h"
#include "server/regions/links/awaited_vectors.h"
#include "server/regions/state/ledger.h"
#include "server/regions/transport/link_messages.h"

namespace kvorum::server {

class RecordSender {
 public:
  enum class Fault : uint8_t {
    kNone,
    kTheyLostRecords,  // the peer lacks records that every region once had
    kWeLostRecords,    // the peer has a record of this region that this log lacks
    kForked,           // the two have diverging records of a third region: see forked()
    kUnreadable,       // the log cannot be read: see status()
  };

  RecordSender(TaskContext& task, Ledger& ledger, LinkChannel& channel, storage::RegionId to)
      : task_(task), ledger_(ledger), channel_(channel), to_(to) {}

  void start(link::Start start);
  void acknowledged(const link::Status& status);
  // Returns true if more can be sent now. With `only_checks`, sends no records, and reads the log
  // only until knows_all_they_have_of_ours().
  bool step(bool only_checks, TimeSlice& time);

  [[nodiscard]] bool started() const { return cursor_ != nullptr; }
  // True if the peer's newest record from this region was found in this log.
  [[nodiscard]] bool knows_all_they_have_of_ours() const {
    return started() && passed_[ledger_.self()] == start_.has[ledger_.self()];
  }
  // True after a fault, and from start() until knows_all_they_have_of_ours() first holds.
  [[nodiscard]] bool may_have_lost_records() const {
    return fault_ != Fault::kNone || (started() && !checked_);
  }
  [[nodiscard]] const std::vector<storage::RegionId>& their_links() const { return start_.direct; }
  // Positions in this region's log. The other region has committed all changes up to `logged`, and
  // shows its clients all up to `shown`.
  [[nodiscard]] LoggedAndShown<storage::Lsn> confirmed() const {
    return {logged_there_.reached(), std::min(logged_there_.reached(), shown_there_.reached())};
  }
  // After a fault nothing more is sent.
  [[nodiscard]] Fault fault() const { return fault_; }
  [[nodiscard]] storage::RegionId forked() const { return forked_; }
  [[nodiscard]] const absl::Status& status() const { return cursor_->status(); }
  [[nodiscard]] uint64_t sent_bytes() const { return sent_bytes_; }

 private:
  void await_ack();
  void pass(const storage::RegionRecord& record);
  void flush(bool behind);
  void confirm();

  TaskContext& task_;
  Ledger& ledger_;
  LinkChannel& channel_;
  const storage::RegionId to_;
  link::Start start_;  // `has` grows with what is sent
  std::unique_ptr<BacklogCursor> cursor_;
  storage::VersionVector passed_;             // all that the cursor has read
  storage::VersionVector awaited_;            // skipped, as the peer gets them directly
  storage::VersionVector committed_, shown_;  // from the peer's last status
  bool checked_ = false;
  uint64_t unnoted_bytes_ = 0;  // read since the last Ledger::note_passed()
  std::string entries_;
  storage::Hlc newest_{0};
  std::optional<bool> said_behind_;
  uint64_t sent_bytes_ = 0, taken_bytes_ = 0;
  AwaitedVectors<storage::Lsn> logged_there_, shown_there_;
  Fault fault_ = Fault::kNone;
  storage::RegionId forked_{0};
};

}  // namespace kvorum::server
