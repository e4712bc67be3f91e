#include "server/engine/dispatch/watch_turns.h"

#include <algorithm>
#include <utility>

#include "base/long_work.h"
#include "server/engine/node.h"
#include "server/engine/replies/waiting_sessions.h"
#include "server/engine/session/transactions.h"

namespace kvorum::server {

namespace {

// From the commit on: enough for a client in another zone to read the key and send its EXEC.
constexpr int64_t kWatchTurnUs = 10'000;
// Neither a turn nor the wait for one lasts longer. Some client libraries give up after a second.
constexpr int64_t kLongestWatchWaitUs = 500'000;

bool has_turn_to_watch(Node& node, const Transactions::Watcher& watcher) {
  if (watcher.set->owner == nullptr) return false;
  Watches::Turn& turn = watcher.set->owner->watches.turn;
  if (turn.key != watcher.number) return false;
  const int64_t now_us = node.clock().monotonic_us();
  if (turn.change <= node.log().commit().lsn)
    turn.ends_us = std::min(turn.ends_us, now_us + kWatchTurnUs);
  return now_us < turn.ends_us && !watcher.set->touched();
}

bool is_another_first(Node& node, const Session& session, std::string_view key) {
  const Transactions& transactions = node.transactions();
  for (const Session* each : transactions.queue_at(session.database, key)) {
    if (each == &session) break;
    // One whose WATCH was forwarded meanwhile is still listed.
    if (node.clock().monotonic_us() < each->watches.turn.awaited_until_us) return true;
  }
  return std::ranges::any_of(transactions.watchers_of(session.database, key),
                             [&](const auto& each) { return has_turn_to_watch(node, each); });
}

}  // namespace

bool waits_for_turn_to_watch(Node& node, Session& session, const Command& command,
                             resp::Arguments arguments) {
  // Two clients that watch keys already could wait for each other.
  if (!(command.flags & command_flag::kWatches) || session.multi.open || !session.watches.empty()) {
    return false;
  }
  Watches::Turn& turn = session.watches.turn;
  const int64_t now_us = node.clock().monotonic_us();
  // It waits at one key only, so no two queues wait for each other.
  if (turn.queued_at.has_value()) {
    return now_us < turn.awaited_until_us &&
           is_another_first(node, session, turn.queued_at->second);
  }
  base::LongLoop loop;
  for (const std::string_view key : arguments.subspan(1)) {
    loop.step();
    if (!is_another_first(node, session, key)) continue;
    turn.awaited_until_us = now_us + kLongestWatchWaitUs;
    node.transactions().join_queue(session, session.database, key);
    return true;
  }
  return false;
}

void begin_turn_to_watch(Node& node, Session& session, storage::Lsn change) {
  Watches::Turn& turn = session.watches.turn;
  if (turn.queued_at.has_value() && turn.awaited_until_us == 0)
    return node.transactions().leave_queue(session);
  // Clients that fail together come back together, when the winner's change is committed already.
  if (std::exchange(session.watches.lost_last, false) || change > node.log().commit().lsn) {
    turn.change = change;
    turn.ends_us = node.clock().monotonic_us() + kLongestWatchWaitUs;
  } else if (turn.queued_at.has_value()) {
    node.waits().wake_all();  // the key is quiet, so nobody has to wait for it
  }
  node.transactions().leave_queue(session);
}

// The next client is woken now, so that it finds this one's change uncommitted and gets the turn.
void end_turn_to_watch(Node& node, const Session& session, std::span<const QueuedCommand> queued) {
  if (session.watches.turn.ends_us == 0) return;
  const Watches::Key& key = session.watches.key(session.watches.turn.key);
  const auto may_change_key = [&](const QueuedCommand& each) {
    return !(each.command->flags & command_flag::kReadOnly) &&
           std::ranges::count(each.arguments, key.second) > 0;
  };
  // Clients that only look at the key do not conflict, so all that wait for it go on together.
  if (std::ranges::none_of(queued, may_change_key)) {
    for (Session* each : node.transactions().queue_at(key.first, key.second))
      each->watches.turn.awaited_until_us = 0;
  }
  node.waits().wake_all();
}

}  // namespace kvorum::server
