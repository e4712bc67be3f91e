// An established connection to the leader of another region, the *peer*. A *region* is a cluster
// with its own leader and log. The link carries records in both directions, and status messages
// that acknowledge them. The peer also relays the records of third regions to which this region has
// no reliable link. A *round* is a numbered request for the peer's status, made for a read quorum
// or to compare clocks. Belongs to the loop.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "server/engine/keys/task_context.h"
#include "server/regions/links/key_check.h"
#include "server/regions/links/record_queue.h"
#include "server/regions/links/record_sender.h"

namespace kvorum::server {

class Link {
 public:
  Link(TaskContext& task, Ledger& ledger, const Merger& merger, LinkChannel& channel,
       storage::RegionId region);

  [[nodiscard]] storage::RegionId region() const { return region_; }
  RecordSender& sender() { return sender_; }
  RecordQueue& queue() { return queue_; }
  KeyCheck& key_check() { return key_check_; }  // finds keys whose values differ at the peer
  [[nodiscard]] const RecordSender& sender() const { return sender_; }
  [[nodiscard]] const RecordQueue& queue() const { return queue_; }

  // Asks the peer to send records, except those of the regions in `direct`, which arrive over their
  // own links. A later call restarts the stream if `direct` has changed.
  void ask_for_records(std::vector<storage::RegionId> direct);
  // A queued record may depend on third regions' records that come over other links. Returns those
  // regions after `longest_us` without progress, so that the caller can have their records relayed.
  // `takes`: this region is accepting records now. If not, no link is at fault: the timer restarts.
  [[nodiscard]] std::vector<storage::RegionId> overdue(bool takes, int64_t longest_us);

  // If the status answers the round that is being timed, returns when that was sent (monotonic).
  std::optional<int64_t> received(const link::Status& status);
  // Sends this region's status if it has changed, or after a second. `round`: our newest round.
  // `clocks`: this region's own and agreed time of day, which the peer compares with its own.
  void send_status(uint64_t round, link::Clocks clocks);
  // True until the peer has answered a round on this connection.
  [[nodiscard]] bool awaits_first_answer() const { return newest_answer_ == 0; }
  // The records that the peer has committed, according to its last status.
  [[nodiscard]] const storage::VersionVector& committed() const { return committed_; }
  // The answer to a round lists the peer's committed records. Returns the newest round whose listed
  // records are all logged here, and the newest whose records are all visible to clients.
  [[nodiscard]] LoggedAndShown<uint64_t> answered_rounds();

 private:
  TaskContext& task_;
  const Ledger& ledger_;
  LinkChannel& channel_;
  const storage::RegionId region_;
  RecordSender sender_;
  RecordQueue queue_;
  KeyCheck key_check_;
  std::optional<std::vector<storage::RegionId>> direct_;
  storage::VersionVector committed_, awaited_progress_;
  link::Status sent_;
  std::optional<std::pair<uint64_t, int64_t>> asked_;  // an unanswered round, and its send time
  int64_t sent_us_ = 0, progress_us_ = 0;              // TurnClock::patience_us()
  uint64_t their_round_ = 0, newest_answer_ = 0;
  AwaitedVectors<uint64_t> logged_here_, shown_here_;  // rounds
};

}  // namespace kvorum::server
