#include "server/cluster/requests/cluster_pause.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace kvorum::server {

NodeRequests::Calls ClusterPause::pause(ClientPause::Mode mode, int64_t for_us) {
  // The last pause ends a little later at the other nodes. It must not make this one stricter
  // there.
  if (pause_.mode(clock_.monotonic_us()) == ClientPause::Mode::kNone) {
    ended_ = std::max(ended_, begun_);
  }
  begun_ = next_stamp();
  hold(mode, for_us);
  return tell_all();
}

NodeRequests::Calls ClusterPause::unpause() {
  ended_ = next_stamp();
  release();
  return tell_all();
}

bool ClusterPause::has_reached_majority(NodeRequests::Calls& calls) {
  const std::vector<storage::NodeId> voters = cluster_.membership().voters();
  const auto confirmed = std::ranges::count_if(voters, [&](storage::NodeId voter) {
    const auto call = std::ranges::find(calls, voter, &NodeRequests::Call::to);
    return voter == cluster_.identity().node || (call != calls.end() && (*call)->reply.has_value());
  });
  if (confirmed > std::ssize(voters) / 2) return true;
  std::erase_if(calls, [](const auto& call) { return call->lost; });
  calls = tell_all(std::move(calls));
  return false;
}

void ClusterPause::receive(const Session& from, const peer::Pause& told) {
  const bool news = told.number != 0 || told.ended > ended_ || told.begun > begun_;
  if (begun_ > ended_ && begun_ <= told.ended) release();
  ended_ = std::max(ended_, told.ended);
  begun_ = std::max(begun_, told.begun);
  if (told.begun > ended_ && told.mode != ClientPause::Mode::kNone) hold(told.mode, told.left_us);
  if (told.number != 0) requests_.answer(from.peer, told.number, "");
  if (!news) return;
  // The sender may have no link to some of them.
  for (const auto& [peer, link] : cluster_.links()) {
    if (peer != from.peer) tell(peer);
  }
}

void ClusterPause::tell(storage::NodeId peer) {
  PeerLink* link = cluster_.ready_link(peer);
  if (link != nullptr && (begun_ != 0 || ended_ != 0)) link->send(message(0));
}

int64_t ClusterPause::next_stamp() const {
  return std::min(std::max({clock_.now_us(), begun_ + 1, ended_ + 1}), peer::Pause::kMost);
}

void ClusterPause::hold(ClientPause::Mode mode, int64_t for_us) {
  const int64_t now_us = clock_.monotonic_us();
  pause_.pause(mode, now_us, now_us + for_us);
  client_pause_.pause(mode, now_us, now_us + for_us);
}

void ClusterPause::release() {
  pause_.end();
  client_pause_.end();
}

peer::Pause ClusterPause::message(uint64_t number) const {
  const int64_t now_us = clock_.monotonic_us();
  const ClientPause::Mode mode = pause_.mode(now_us);
  return {number, ended_, begun_, mode,
          mode == ClientPause::Mode::kNone ? 0 : pause_.until_us() - now_us};
}

NodeRequests::Calls ClusterPause::tell_all(NodeRequests::Calls calls) {
  for (const auto& [peer, link] : cluster_.links()) {
    const bool is_told = std::ranges::count(calls, peer, &NodeRequests::Call::to) != 0;
    if (is_told || cluster_.ready_link(peer) == nullptr) continue;
    calls.push_back(requests_.expect_answer(peer));
    link->send(message(calls.back()->number));
  }
  return calls;
}

}  // namespace kvorum::server
