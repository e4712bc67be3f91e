// Gets the records that the archive needs next, when the leader's log no longer has them or is
// damaged. It borrows them from another member, or asks that member to take over. If both fail, it
// logs that the archive has a gap. It uploads nothing: each call tells the archiver what to do
// next. One object serves one leadership. Belongs to the loop.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "server/archive/archive_hold.h"
#include "server/engine/keys/task_context.h"

namespace kvorum::server {

class MissingLog {
 public:
  enum class Step : uint8_t {
    kAskAgain,  // the members have not answered yet: call borrow() at the next tick
    kUpload,    // the records have arrived
    kWait,      // a member may still send them or take over: try the archive again after a pause
    kGiveUp,    // the gap has been logged: the archive needs a new chain
  };
  struct Answer {
    Step step = Step::kAskAgain;
    std::string records = {};  // for kUpload, as encoded in the log
  };

  MissingLog(const TaskContext& task, ArchiveHold& hold) : task_(task), hold_(hold) {}

  // True from the first failure to read the records until they are found or given up.
  [[nodiscard]] bool is_missing() const { return missing_since_us_.has_value(); }
  [[nodiscard]] bool is_borrowing() const { return borrow_reason_.has_value(); }
  [[nodiscard]] bool has_logged_gap() const { return has_logged_gap_; }

  // `reason`: why this node cannot read the records. It is logged if they are given up.
  void start_borrowing(std::string_view reason);
  // Asks for the records that follow `tip`, up to `last`. Any step but kAskAgain ends the
  // borrowing. REQUIRES: is_borrowing().
  [[nodiscard]] Answer borrow(storage::Lsn tip, storage::Lsn last);
  // For records after `tip` that cannot be borrowed now. Returns kWait or kGiveUp.
  [[nodiscard]] Step wait_or_give_up(storage::Lsn tip, std::string_view reason,
                                     bool member_may_answer);
  // The archive can continue from this node's log.
  void note_found() { missing_since_us_.reset(); }

 private:
  [[nodiscard]] int64_t now_us() const { return task_.clock.monotonic_us(); }

  const TaskContext& task_;
  ArchiveHold& hold_;
  std::optional<int64_t> missing_since_us_;   // monotonic
  std::optional<std::string> borrow_reason_;  // set while the other members are asked
  bool has_logged_gap_ = false;
};

}  // namespace kvorum::server
