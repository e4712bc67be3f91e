#include "tools/ctl/shard_list.h"

#include <algorithm>
#include <map>

#include "absl/strings/str_join.h"
#include "base/text.h"

namespace kvorum::ctl {

absl::Status check_moves_ended(const ShardList& shards) {
  size_t left = 0;
  int64_t highest_percent = -1;
  std::string progress;
  for (const ListedShard& shard : shards) {
    if (shard.link != "self" && shard.link != "up")
      return absl::UnavailableError(base::concat("no link to ", shard.leader, ": ", shard.error));
    for (const ListedShard::Move& move : shard.moves) {
      if (move.state == "failed") continue;
      ++left;
      if (move.percent <= highest_percent) continue;
      highest_percent = move.percent;
      progress = base::concat(move.percent, " % from ", shard.leader, " to ", move.to,
                              move.error.empty() ? "" : ", after a failure: ", move.error);
    }
  }
  if (left == 0) return absl::OkStatus();
  return absl::UnavailableError(base::concat("unfinished moves: ", left, "; ", progress));
}

bool has_move_to(const ShardList& receivers, const ShardList& shards) {
  for (const ListedShard& shard : shards) {
    for (const ListedShard::Move& move : shard.moves) {
      const bool can_be_cancelled = move.state == "queued" || move.state == "copying";
      if (can_be_cancelled && std::ranges::count(receivers, move.to, &ListedShard::leader) > 0)
        return true;
    }
  }
  return false;
}

std::string why_not_moved(const ShardList& shards) {
  std::map<std::string, std::string> newest_errors;
  for (const ListedShard& shard : shards) {
    for (const ListedShard::Move& move : shard.moves)
      newest_errors[base::concat(shard.leader, " could not move slots to ", move.to)] = move.error;
  }
  if (newest_errors.empty()) return "the moves were cancelled";
  return absl::StrJoin(newest_errors, "; ", absl::PairFormatter(": "));
}

}  // namespace kvorum::ctl
