// SHARD REBALANCE and SHARD DRAIN, with the steps that they need first. Every call blocks.
#pragma once

#include "tools/ctl/wanted_shards.h"

namespace kvorum::ctl {

class SlotMoves {
 public:
  explicit SlotMoves(Procedure& run) : run_(run) {}

  // Asks what could refuse `command`, and adds its steps to `plan`. `is_next`: the caller sends
  // nothing before it, so the server can be asked for its moves.
  [[nodiscard]] absl::Status plan(WantedShards& shards, const Command& command, bool is_next,
                                  Plan& plan);
  // Sends `command` once in the run. OK if it has nothing left to do. A move that the server has
  // given up is kAborted, as it would fail again. REQUIRES: plan() in the same attempt.
  [[nodiscard]] absl::Status act(WantedShards& shards, const Command& command);
  // After SHARD STOP.
  void send_again() { sent_ = false; }
  [[nodiscard]] bool sent() const { return sent_; }

 private:
  struct Step {
    size_t shard = 0;  // an index into the listed shards
    Command command;
  };
  [[nodiscard]] absl::Status plan_functions(WantedShards& shards, Plan& plan);

  Procedure& run_;
  std::vector<Step> preparations_;
  bool sent_ = false;
};

}  // namespace kvorum::ctl
