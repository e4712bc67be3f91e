#include "server/cluster/forwarding/commit_fences.h"

namespace kvorum::server {

std::shared_ptr<CommitFences::Fence> CommitFences::begin(uint64_t stream) {
  while (!open_.empty() && open_.begin()->second.expired()) open_.erase(open_.begin());
  auto fence = std::make_shared<Fence>(Fence{.stream = stream});
  open_[stream] = fence;
  return fence;
}

bool CommitFences::has_passed(Fence& fence) {
  // The commit of a later term also proves that the missing records will never be committed.
  if (fence.end.has_value()) return *fence.end <= log_.commit();
  const storage::NodeId leader = cluster_.leader();
  if (clock_.patience_us() < fence.ask_us || leader == storage::kNobody ||
      !links_.takes_commands(leader)) {
    return false;
  }
  fence.ask_us = clock_.patience_us() + cluster_.heartbeat_us();
  links_.send_to_leader(leader, peer::Recall{fence.stream, 1});
  return false;
}

bool CommitFences::receive(const peer::Relay& relay) {
  const auto row = open_.extract(relay.client);
  const std::shared_ptr<Fence> fence = row.empty() ? nullptr : row.mapped().lock();
  if (fence != nullptr) fence->end = relay.reflects;
  return fence != nullptr;
}

}  // namespace kvorum::server
