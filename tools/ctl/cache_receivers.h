// A cache evicts to receive, and may then choose the keys that it has just got. The servers refuse
// such a move, but only once it is under way. These ask beforehand.
#pragma once

#include <optional>
#include <string>

#include "tools/ctl/wanted_shards.h"

namespace kvorum::ctl {

struct CacheReceiver {
  std::string sender_policy, address, policy;
};

// Of the shards that stay, the one that evicts the most, if that is more than `sender` allows.
[[nodiscard]] absl::StatusOr<std::optional<CacheReceiver>> find_cache_receiver(
    const Options& options, const ListedShard& sender, const ShardList& staying);
[[nodiscard]] absl::Status refuse_cache(const ListedShard& sender, const CacheReceiver& receiver,
                                        std::string_view other_way = {});

[[nodiscard]] Command set_policy(std::string policy);
// For the undo list: returns a sentence about the outcome.
[[nodiscard]] std::string restore_policy(const Options& options, const std::string& address,
                                         const std::string& policy);

}  // namespace kvorum::ctl
