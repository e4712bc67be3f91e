#include "server/cluster/requests/cluster_pause.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "server/engine/replies/waiting_sessions.h"

namespace kvorum::server {

void ClusterPause::pause(CommandContext& context, ClientPause::Mode mode, int64_t for_us) {
  // The last pause ends a little later at the other nodes. It must not make this one stricter
  // there.
  if (pause_.mode(clock_.monotonic_us()) == ClientPause::Mode::kNone) {
    ended_ = std::max(ended_, begun_);
  }
  begun_ = next_stamp();
  hold(mode, for_us);
  tell_and_reply(context);
}

void ClusterPause::unpause(CommandContext& context) {
  ended_ = next_stamp();
  release();
  tell_and_reply(context);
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
  PeerLink* link = requests_.link_to(peer);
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

void ClusterPause::tell_and_reply(CommandContext& context) {
  std::vector<std::shared_ptr<const NodeRequests::Call>> calls;
  for (const auto& [peer, link] : cluster_.links()) {
    if (requests_.link_to(peer) == nullptr) continue;
    calls.push_back(requests_.expect_answer(peer));
    link->send(message(calls.back()->number));
  }
  if (calls.empty() || context.session.inside.any()) return context.reply.ok();
  const int64_t wait_ms =
      cluster_.started() ? cluster_.election_timeout_us() / 1000 : options_.election_timeout_ms;
  auto blocked = std::make_unique<Blocked>();
  blocked->unblockable = false;
  blocked->deadline_us = clock_.monotonic_us() + 1000 * wait_ms;
  blocked->on_timeout = [](Session& session) { session.writer().ok(); };
  blocked->try_finish = [calls = std::move(calls)](Session& session) {
    const bool over = std::ranges::all_of(calls, [](const auto& call) { return call->over(); });
    if (over) session.writer().ok();
    return over;
  };
  waits_.block(context.session, std::move(blocked));
}

}  // namespace kvorum::server
