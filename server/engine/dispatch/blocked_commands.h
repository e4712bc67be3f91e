// Runs commands again that wait for keys, such as BLPOP. KeyWaiters knows who waits for what.
// Belongs to the loop.
#pragma once

#include <cstdint>

#include "server/engine/command/command.h"

namespace kvorum::server {

class Dispatch;
class WaitingSessions;
enum class WaiterOutcome : uint8_t;

class BlockedCommands {
 public:
  BlockedCommands(Node& node, Dispatch& dispatch);

  // Runs the commands whose keys now have data, in the order in which they blocked.
  void serve();
  // Runs timed-out commands once more: they return data if there is any, or else nil.
  void end_expired();
  // Answers an error to commands whose keys now belong to another region or shard.
  void refuse_if_keys_moved();

 private:
  WaiterOutcome run_again(Session& session);
  void take_back_call(Session& session, const Command& command);

  Node& node_;
  Dispatch& dispatch_;
  WaitingSessions& waits_;
  bool serving_ = false;
};

}  // namespace kvorum::server
