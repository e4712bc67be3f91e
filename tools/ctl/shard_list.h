// The reply of SHARD LIST, and what follows from it. Pure, any thread.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"

namespace kvorum::ctl {

struct ListedShard {
  struct Move {
    std::string to, state, error;
    int64_t percent = 0;
  };
  std::string id, leader, slots, link, error;
  std::vector<Move> moves = {};
  bool drained = false;
  std::string differs = {};
};
using ShardList = std::vector<ListedShard>;

// kUnavailable, with the progress, while a move is unfinished or a shard's moves are unknown.
[[nodiscard]] absl::Status check_moves_ended(const ShardList& shards);
// True if a move that can still be cancelled goes to one of `receivers`.
[[nodiscard]] bool has_move_to(const ShardList& receivers, const ShardList& shards);
// Why slots have stayed with their senders, although all moves have ended.
[[nodiscard]] std::string why_not_moved(const ShardList& shards);

}  // namespace kvorum::ctl
