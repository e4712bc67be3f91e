#include "tools/ctl/cache_receivers.h"

#include <utility>

#include "base/text.h"
#include "storage/shards/eviction_scope.h"

namespace kvorum::ctl {

using storage::eviction_scope;

absl::StatusOr<std::optional<CacheReceiver>> find_cache_receiver(const Options& options,
                                                                 const ListedShard& sender,
                                                                 const ShardList& staying) {
  std::optional<CacheReceiver> found;
  if (sender.slots.empty()) return found;
  const auto own = ask_once(options.login, sender.leader, {"INFO", "memory"});
  if (!own.ok()) return own.status();
  const std::string sender_policy = info_field(*own, "maxmemory_policy");
  for (const ListedShard& other : staying) {
    const auto theirs = ask_once(options.login, other.leader, {"INFO", "memory"});
    if (!theirs.ok()) return theirs.status();
    const std::string policy = info_field(*theirs, "maxmemory_policy");
    if (info_number(*theirs, "maxmemory") != 0 &&
        eviction_scope(policy) > eviction_scope(found ? found->policy : sender_policy)) {
      found = {sender_policy, other.leader, policy};
    }
  }
  return found;
}

absl::Status refuse_cache(const ListedShard& sender, const CacheReceiver& receiver,
                          std::string_view other_way) {
  return absl::AbortedError(base::concat(
      sender.leader, " has maxmemory-policy ", receiver.sender_policy, ", but ", receiver.address,
      " has ", receiver.policy, " and may evict the moved keys. Change that", other_way));
}

Command set_policy(std::string policy) {
  return {"CONFIG", "SET", "maxmemory-policy", std::move(policy)};
}

std::string restore_policy(const Options& options, const std::string& address,
                           const std::string& policy) {
  const bool done = ask_once(options.login, address, set_policy(policy)).ok();
  return base::concat(address, done ? " has" : " could not be given", " maxmemory-policy ", policy,
                      " again");
}

}  // namespace kvorum::ctl
