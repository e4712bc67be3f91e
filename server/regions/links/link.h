// A channel to another region that both sides have accepted: its records in both directions, and
// what the two tell each other about them. Belongs to the loop.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "server/regions/links/key_check.h"
#include "server/regions/links/record_queue.h"
#include "server/regions/links/record_sender.h"

namespace kvorum::server {

class Link {
 public:
  Link(Node& node, Ledger& ledger, const Merger& merger, RegionChannel& channel,
       storage::RegionId region);

  [[nodiscard]] storage::RegionId region() const { return region_; }
  RecordSender& sender() { return sender_; }
  RecordQueue& queue() { return queue_; }
  KeyCheck& key_check() { return key_check_; }
  [[nodiscard]] const RecordSender& sender() const { return sender_; }
  [[nodiscard]] const RecordQueue& queue() const { return queue_; }

  // Asks for their records, or anew if the regions differ whose own links need not be repeated.
  void ask_for_records(std::vector<storage::RegionId> direct);
  // The regions whose records it has awaited in vain for so long. `takes`: this region has been
  // taking records.
  [[nodiscard]] std::vector<storage::RegionId> overdue(bool takes, int64_t longest_us);

  // If the status answers a question of this link: when that was sent, by the monotonic clock.
  std::optional<int64_t> received(const link::Status& status);
  // Sends a status if there is news. `round`: this region's newest, for read quorums.
  void send_status(uint64_t round, link::Clocks clocks);
  [[nodiscard]] bool awaits_first_answer() const { return newest_answer_ == 0; }
  // What they have said that they have committed.
  [[nodiscard]] const storage::VersionVector& committed() const { return committed_; }
  // Each answer to a round says what the other region had then. These are the newest rounds for
  // which this region has logged all of that, and shows all of that to clients.
  [[nodiscard]] LoggedAndShown<uint64_t> answered_rounds();

 private:
  Node& node_;
  const Ledger& ledger_;
  RegionChannel& channel_;
  const storage::RegionId region_;
  RecordSender sender_;
  RecordQueue queue_;
  KeyCheck key_check_;
  std::optional<std::vector<storage::RegionId>> direct_;
  storage::VersionVector committed_, awaited_progress_;
  link::Status sent_;
  std::optional<std::pair<uint64_t, int64_t>> asked_;  // a round without an answer, and when
  int64_t sent_us_ = 0, progress_us_ = 0;              // TurnClock::patience_us()
  uint64_t their_round_ = 0, newest_answer_ = 0;
  AwaitedVectors<uint64_t> logged_here_, shown_here_;  // rounds
};

}  // namespace kvorum::server
