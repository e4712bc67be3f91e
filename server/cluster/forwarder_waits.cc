// Forwarded commands that wait, such as BLPOP and WAIT: their timeouts, and how they are unblocked.
#include <algorithm>
#include <string>
#include <utility>

#include "server/cluster/forwarder.h"
#include "server/engine/arguments.h"
#include "server/engine/node.h"
#include "server/engine/request_ids.h"

namespace kvorum::server {

void Forwarder::find_timeout(const Session& session, const Command& command,
                             resp::Arguments arguments, Traits& traits) const {
  const Invocation inner = without_request_id(node_, session, {command, arguments});
  traits.timeout = timeout_form(inner.command, inner.arguments);
  traits.timeout_index =
      arguments.size() - inner.arguments.size() + timeout_index(traits.timeout, inner.arguments);
}

bool Forwarder::waits_for_key(const Item& item) {
  const TimeoutForm form = item.traits.timeout;
  return form != TimeoutForm::kNone && form != TimeoutForm::kMilliseconds;
}

void Forwarder::note_oldest(Client& client) {
  using Kind = LeaderWait::Kind;
  Kind& kind = client.session.leader_wait.kind;
  kind = Kind::kNone;
  if (client.items.empty() || client.items.front().traits.timeout == TimeoutForm::kNone) return;
  const Item& item = client.items.front();
  kind = waits_for_key(item) ? Kind::kKey : Kind::kFollowers;
  if (item.traits.command == nullptr) return;
  // CLIENT LIST shows what it waits in.
  client.session.last_command = item.traits.command;
  client.session.last_statistics = &node_.statistics().commands[item.traits.command];
}

void Forwarder::end_unblocked(Client& client) {
  using Unblock = LeaderWait::Unblock;
  LeaderWait& wait = client.session.leader_wait;
  if (wait.unblock == Unblock::kNo || client.items.front().state != State::kWaiting) return;
  Item& item = client.items.front();
  ++wait.unblocked;
  if (std::exchange(wait.unblock, Unblock::kNo) == Unblock::kWithError) {
    answer(client, item, kUnblockedError);
  } else if (waits_for_key(item)) {
    answer_nil(client, item);
  } else {
    item.forward().commands.front().back() = "1";  // ms: only the leader can count for WAIT
  }
  deliver(client);
}

// Subtracts the time that the command has already waited from its timeout argument.
void Forwarder::shorten_wait(Item& item) const {
  const TimeoutForm form = item.traits.timeout;
  if (form == TimeoutForm::kNone) return;
  std::string& timeout = item.forward().commands.front()[item.traits.timeout_index];
  const int64_t now_us = node_.clock().monotonic_us();
  const int64_t passed_ms = (now_us - item.waits_since_us) / 1000;
  long double left = 0;
  if (passed_ms <= 0 || !parse_long_double(timeout, left) || left <= 0) return;
  if (form == TimeoutForm::kMilliseconds || form == TimeoutForm::kBlockOption) {
    int64_t left_ms = 0;
    if (!parse_integer(timeout, left_ms)) return;  // the leader answers with the error
    timeout = std::to_string(std::max<int64_t>(1, left_ms - passed_ms));
  } else {
    timeout = text_for_people(std::max(0.001L, left - static_cast<long double>(passed_ms) / 1000));
  }
  item.waits_since_us = now_us;
}

// A command in a pipeline begins to wait when those before it are done.
void Forwarder::begin_wait(Item& item) const {
  item.came_us = item.waits_since_us = node_.clock().monotonic_us();
}

// With this the next leader restores the order in which the waiters of all nodes came.
uint64_t Forwarder::waited_us(const Item& item) const {
  if (!item.keeps_its_place || !waits_for_key(item)) return 0;
  return static_cast<uint64_t>(node_.clock().monotonic_us() - item.came_us);
}

}  // namespace kvorum::server
