#include "server/cluster/forwarding/reply_delivery.h"

#include <algorithm>
#include <utility>

#include "server/engine/node.h"
#include "server/engine/replies/tracking.h"
#include "server/engine/replies/waiting_sessions.h"

namespace kvorum::server {

bool ReplyDelivery::deliver(bool from_leader) {
  const size_t before = queue_.size();
  size_t plain = 0;  // so many of the oldest are delivered together
  while (plain < queue_.size() && queue_[plain].state == State::kAnswered) {
    const ForwardedCommand& next = queue_[plain];
    if (waits_for_apply(next, from_leader)) break;
    if (next.only_answer()) {
      ++plain;
      continue;
    }
    queue_.deliver_answers(std::exchange(plain, 0));
    if (next.watch == ForwardedCommand::Watch::kBegins) watches_.delivering(next);
    queue_.deliver_front();
  }
  queue_.deliver_answers(plain);
  if (queue_.size() < before && queue_.has_room()) node_.waits().wake(session_);
  return held_since_us_ == 0;
}

bool ReplyDelivery::waits_for_apply(const ForwardedCommand& command, bool from_leader) {
  const int64_t since_us = std::exchange(held_since_us_, 0);
  const bool observed = command.sets_options || command.sets_users || node_.tracking().anyone() ||
                        node_.publications().wants_events();
  if (!observed || command.reflects <= node_.log().applied()) return false;
  const bool waits_for_commit =
      command.sets_users ||
      replication::WriteQuorum(command.settings.write_quorum).needed(cluster_.voters()) >
          cluster_.voters() / 2;
  if (!waits_for_commit || !from_leader || cluster_.leads() || read_index_.behind()) return false;
  const int64_t now_us = node_.clock().patience_us();
  if (since_us != 0 && now_us - since_us >= 2 * cluster_.heartbeat_us()) {
    read_index_.fell_behind(command.reflects.lsn);
    return false;
  }
  held_since_us_ = since_us != 0 ? since_us : std::max<int64_t>(now_us, 1);
  return true;
}

}  // namespace kvorum::server
