// One attempt at a move, at the sender's leader: it asks the receiver, sends the keys and their
// changes, and pauses the shard for the last ones. The pause ends with this object. Belongs to the
// loop.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "server/engine/host/memory_budget.h"
#include "server/engine/log/log_fence.h"
#include "server/shards/moves/leader_parts.h"
#include "storage/shards/slot_copy.h"

namespace kvorum::server {

class OutgoingCopy {
 public:
  // REQUIRES: the map's current move has just begun to copy.
  OutgoingCopy(LeaderParts parts, std::shared_ptr<LinkChannel> channel);
  OutgoingCopy(const OutgoingCopy&) = delete;
  OutgoingCopy& operator=(const OutgoingCopy&) = delete;
  ~OutgoingCopy();

  // Returns why the attempt has failed. Nothing else may be called then.
  [[nodiscard]] std::optional<storage::MoveFailure> step();
  // Not null: the receiver's map, which shows that the slots can be released now. Call it right
  // after step().
  [[nodiscard]] const storage::ShardMap* ready_receiver() const;
  // The next step has work that needs no answer.
  [[nodiscard]] bool has_work() const;
  void receive(const LinkChannel& from, const shard_link::Message& message);

  // --- For operators.
  [[nodiscard]] std::string_view stage_word() const;
  // An estimate, as the sizes of the keys that the walk has not reached are unknown.
  void add_progress(shard_link::Figures& figures) const;
  // nullopt while it waits for its turn at the receiver.
  [[nodiscard]] std::optional<uint64_t> confirmed_bytes() const {
    return stage_ < Stage::kCopying ? std::nullopt : std::optional(durable_bytes_);
  }
  // Collected, and not confirmed yet.
  [[nodiscard]] uint64_t unconfirmed_bytes() const {
    return copy_.waiting_bytes() + made_bytes_ - durable_bytes_;
  }

 private:
  enum class Stage : uint8_t { kAwaitingSync, kAsked, kCopying, kPaused, kEnded };
  // The receiver's readers of the log must not see a write that is undone here.
  struct HeldPart {
    storage::Lsn gate;
    std::string effects;
  };

  [[nodiscard]] bool is_request_id_of_slots(const storage::Entry& system_entry) const;
  [[nodiscard]] std::optional<storage::MoveFailure> find_failure() const;
  void ask();
  void make_parts();
  [[nodiscard]] bool send_committed_parts();
  [[nodiscard]] bool should_pause() const;

  const LeaderParts parts_;
  TaskContext& task_ = parts_.context.task;
  const std::shared_ptr<LinkChannel> channel_;
  const uint64_t attempt_ = parts_.state.map()->attempt;
  const storage::SlotSet slots_ = parts_.state.map()->current_move()->slots;
  const LogFence fence_{task_.log};
  const storage::FlushWatch flush_{task_.keyspace()};
  const MemoryBudget memory_{task_.host, task_.options};
  storage::SlotCopy copy_;
  Stage stage_ = Stage::kAwaitingSync;
  std::deque<HeldPart> held_;
  uint64_t made_bytes_ = 0, durable_bytes_ = 0;
  uint64_t walked_bytes_ = 0;  // up to the last part with keys of the walk
  uint64_t worked_in_turn_ = 0;
  int64_t walked_until_us_ = task_.clock.patience_us();
  int64_t begun_at_us_ = 0, paused_at_us_ = 0;
  std::optional<storage::MoveFailure> refusal_;
};

}  // namespace kvorum::server
