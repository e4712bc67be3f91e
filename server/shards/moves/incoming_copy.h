// One attempt at a move, at the receiver's leader: it logs the arriving effects, and at last that
// it is ready. Until then the map has no trace of the attempt, so destroying this object gives it
// up. Belongs to the loop.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "server/shards/moves/leader_parts.h"
#include "storage/shards/slot_copy.h"

namespace kvorum::server {

inline constexpr char kReceiversDiskIsFull[] = "the receiver's disk is full";

class IncomingCopy {
 public:
  // REQUIRES: the map hides keys, and there is none in the slots.
  IncomingCopy(LeaderParts parts, std::shared_ptr<LinkChannel> channel,
               const storage::Arrival& arrival);

  // False: it has ended.
  [[nodiscard]] bool step();
  // The next step has work that needs no further message.
  [[nodiscard]] bool has_work() const;
  void receive(const LinkChannel& from, shard_link::Message message);
  // Call it before the link is closed. A full disk ends the leadership before the next step, and
  // the sender would know only of a lost link.
  void leadership_ends() const;
  [[nodiscard]] const storage::Arrival& arrival() const { return arrival_; }

 private:
  struct Logged {
    storage::Lsn lsn{0};
    uint64_t bytes = 0;  // of all parts up to there
  };

  [[nodiscard]] bool is_still_offered() const;
  [[nodiscard]] std::optional<storage::MoveFailure> lack_of_room(size_t bytes) const;
  void log_parts();
  // False: the effect does not belong to the slots.
  [[nodiscard]] bool apply(const storage::Effect& effect);
  [[nodiscard]] bool apply_request_id(storage::Effect effect);
  void confirm();

  const LeaderParts parts_;
  TaskContext& task_ = parts_.context.task;
  const std::shared_ptr<LinkChannel> channel_;
  const storage::Arrival arrival_;
  const storage::FlushWatch flush_{task_.keyspace()};
  std::deque<std::string> waiting_;
  uint64_t received_bytes_ = 0, logged_bytes_ = 0;
  int64_t arrived_bytes_ = 0;  // of memory
  std::deque<Logged> unconfirmed_;
  std::optional<uint64_t> senders_keys_;  // set by the last message
  std::optional<storage::MoveFailure> failure_;
  uint64_t worked_in_turn_ = 0;
};

}  // namespace kvorum::server
