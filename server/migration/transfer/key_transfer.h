// One MIGRATE: sends keys to another server, and deletes those that it has taken. Meanwhile the
// leader holds all other writes back, so that the keys do not change. Belongs to the loop.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/engine/host/channel.h"
#include "server/engine/keys/task_context.h"
#include "server/engine/log/log_fence.h"
#include "server/engine/session/output_queue.h"

namespace kvorum::server {

class WaitingSessions;

inline constexpr Dialler::Slot kTransferSlot = 2;
inline constexpr std::string_view kTargetUnreachable =
    "IOERR error or timeout connecting to the client";

class KeyTransfer final : public ChannelListener {
 public:
  struct Order {
    Gate gate;  // nothing is sent before it opens
    std::string address;
    int64_t timeout_ms = 0;  // the longest time without progress
    // AUTH and SELECT. The keys follow only if all of these have succeeded.
    std::string preparation;
    size_t preparing_commands = 0;
    std::string restores;  // a RESTORE command for each key
    std::vector<std::string> keys;
    // Another RESTORE for a key whose format the target does not know; empty if there is none.
    std::function<std::string(const std::string& key)> restore_for_old_redis;
    int database = 0;  // the local database
    bool keeps_keys = false;
  };

  // REQUIRES: this node leads, and no other transfer is under way.
  KeyTransfer(TaskContext& task, WaitingSessions& waits, Order order);

  void connected() override;
  void received(std::string_view bytes) override;
  void sent() override { heard_us_ = task_.clock.patience_us(); }
  void closed(std::string_view reason) override;
  // REQUIRES: no record is open.
  void work();

  // False once it has ended, and while its deletion waits for a pause to end or for disk space.
  [[nodiscard]] bool delays_leaving() const { return step_ != Step::kDeleting && !outcome_; }
  // nullopt while the transfer runs. Then the error, or empty if all keys are at the target.
  [[nodiscard]] const std::optional<std::string>& outcome() const { return outcome_; }
  // The committed record that has deleted keys, if any. REQUIRES: there is an outcome.
  [[nodiscard]] std::optional<storage::Position> deletion() const { return deletion_; }

 private:
  enum class Step : uint8_t {
    kSettling,  // the values to send are not yet known to be committed and current
    kDialling,
    kPreparing,
    kRestoring,
    kDeleting,
    kCommitting,
    kEnded,
  };

  // True once the transfer no longer holds other writes back.
  [[nodiscard]] bool released() const { return step_ >= Step::kCommitting; }
  void take(const resp::Reply& reply);
  bool send_in_older_format(const resp::Reply& refusal);
  void stop_sending(std::string_view error);
  void delete_taken();
  void release(Step step);

  TaskContext& task_;
  WaitingSessions& waits_;
  Channel channel_;
  Order order_;
  const size_t first_attempts_;  // a key that is sent again is appended to the order's keys
  const LogFence fence_;
  std::optional<storage::Position> deletion_;
  Step step_ = Step::kSettling;
  int64_t heard_us_;  // TurnClock::patience_us()
  size_t answered_ = 0;
  std::vector<size_t> taken_;
  std::string error_;  // the first one
  std::optional<std::string> outcome_;
};

}  // namespace kvorum::server
