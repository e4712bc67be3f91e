// A short-lived extra connection. It asks the source for its time, its number of Sentinels
// and whether it could follow this cluster, or asks a server for its role and replication history.
// Belongs to the loop.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/engine/host/channel.h"
#include "server/engine/keys/task_context.h"

namespace kvorum::server {

inline constexpr Dialler::Slot kSwitchProbeSlot = 3, kNewMasterProbeSlot = 4, kRoleWatchSlot = 5,
                               kOldServerProbeSlot = 6, kSourceIndexesSlot = 7,
                               kSourceOptionsSlot = 8;

class SourceProbe final : public ChannelListener {
 public:
  // A field is nullopt if the source has not told it.
  struct Answers {
    std::optional<int64_t> time_of_day_us;  // the source's
    int64_t time_read_us = 0;               // monotonic: when time_of_day_us arrived
    std::optional<uint64_t> sentinels;
    std::string replication_info;  // all slots but kSwitchProbeSlot ask only for this
    // Of those that a replica of this cluster gets. A replica skips what it does not know.
    std::vector<std::string_view> missing_commands;
    bool lacks_databases = false;
    bool denied = false;           // masteruser lacks a right
    bool way_back_denied = false;  // the right for SELECT or COMMAND INFO
  };

  // Dials. `checks_way_back`: also asks for the commands and databases, with kSwitchProbeSlot.
  SourceProbe(TaskContext& task, Dialler::Slot slot, const std::string& address,
              bool checks_way_back = false);

  void connected() override;
  void received(std::string_view bytes) override;
  void closed(std::string_view /*reason*/) override {}

  // No more answers will come.
  [[nodiscard]] bool over() const;
  [[nodiscard]] const Answers& answers() const { return answers_; }

 private:
  enum class Question : uint8_t { kLogin, kSelect, kCommands, kReplicationInfo, kTime, kSentinels };

  void take(const resp::Reply& reply);
  void take_commands(const resp::Reply& reply);
  void take_time(const resp::Reply& reply);

  TaskContext& task_;
  const Dialler::Slot slot_;
  const bool checks_way_back_;
  const int64_t began_us_;  // TurnClock::patience_us()
  Channel channel_;
  std::deque<Question> unanswered_;  // in the order of asking
  Answers answers_;
};

}  // namespace kvorum::server
