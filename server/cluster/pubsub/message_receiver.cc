#include "server/cluster/pubsub/message_receiver.h"

#include <algorithm>

#include "base/long_work.h"
#include "server/engine/access/access.h"
#include "server/engine/log/disk_writer.h"
#include "server/engine/replies/tracking.h"

namespace kvorum::server {

void MessageReceiver::receive(const Session& from, const peer::Messages& messages) {
  const std::string_view rest =
      held_.empty() ? deliver(from.peer, messages.bytes, may_wait(), clock_.monotonic_us())
                    : messages.bytes;
  if (held_.empty() && rest.empty()) {
    received_[from.peer] = {from.id, messages.last, /*confirmed=*/false};
    return confirm();
  }
  const int64_t until_us = clock_.patience_us() + 2 * cluster_.heartbeat_us();
  held_.push_back({from.peer,
                   from.id,
                   {messages.last, base::copy_of_long(rest)},
                   0,
                   cluster_.term(),
                   until_us,
                   clock_.monotonic_us()});
}

// A record that is not applied yet may have withdrawn a subscriber's right long ago.
bool MessageReceiver::doubts_users(int64_t came_us) const {
  return !access_.trusts_users_at(came_us);
}

bool MessageReceiver::may_wait() const {
  const bool observed = publications_.wants_events() || tracking_.anyone();
  if (!observed || !cluster_.started()) return false;
  return !log_.leading() && !log_.disk().full() && !read_index_.behind();
}

std::string_view MessageReceiver::deliver(storage::NodeId sender, std::string_view bytes,
                                          bool patient, int64_t came_us) {
  std::string_view rest = bytes;
  bool dropped = false;
  for (peer::PackedMessage message; peer::take_message(rest, message); bytes = rest) {
    const bool early = message.record.lsn > log_.applied().lsn;
    if (early && patient) break;
    if (early && doubts_users(came_us)) {
      if (!cluster_.outage() && !cluster_.removed()) break;
      if (!std::exchange(dropped, true)) access_.drop_subscribers();
    }
    if (is_new(sender, message.id)) recorded_.receive(message);
  }
  return bytes;
}

void MessageReceiver::deliver_due() {
  for (; !held_.empty(); held_.pop_front()) {
    Held& oldest = held_.front();
    const bool patient =
        may_wait() && oldest.term == cluster_.term() && clock_.patience_us() < oldest.until_us;
    const std::string_view all = oldest.messages.bytes;
    const size_t left =
        deliver(oldest.sender, all.substr(oldest.delivered_bytes), patient, oldest.came_us).size();
    oldest.delivered_bytes = all.size() - left;
    if (left > 0) return;
    if (oldest.session == 0) continue;
    received_[oldest.sender] = {oldest.session, oldest.messages.last, /*confirmed=*/false};
  }
}

void MessageReceiver::end_turn() {
  deliver_due();
  confirm();
  recorded_.end_turn();
}

void MessageReceiver::confirm() {
  for (auto& [sender, received] : received_) {
    if (std::exchange(received.confirmed, true)) continue;
    cluster_.send_to(sender, peer::MessagesAck{received.last}, peer::Messages::kSince);
  }
}

void MessageReceiver::receive(const peer::Published& published) {
  recorded_.receive({published.channel, published.message, published.record, published.number, {}});
}

bool MessageReceiver::is_new(storage::NodeId sender, const MessageId& id) {
  // Far more clients than can publish between the loss of a leader and the second attempt.
  constexpr size_t kPublishersPerTable = 50'000;
  constexpr size_t kMaxRuns = 8;
  if (id.publisher == 0) return true;
  if (newer_.size() >= kPublishersPerTable) older_ = std::exchange(newer_, {});
  const auto [row, added] = newer_.try_emplace(id.publisher);
  if (const auto old = added ? older_.find(id.publisher) : older_.end(); old != older_.end()) {
    row->second = old->second;
  }
  auto& runs = row->second;
  const Run::Place place(id.serial, id.index);
  const auto has = [&](const Run& run) { return run.first <= place && place <= run.last; };
  if (std::any_of(runs.begin(), runs.end(), has)) return false;
  const auto continued = std::find_if(runs.begin(), runs.end(), [&](const Run& run) {
    return run.sender == sender && run.last < place && id.serial <= run.last.first + 1;
  });
  if (continued != runs.end()) {
    continued->last = place;
    return true;
  }
  if (runs.size() == kMaxRuns) {  // what lies between the two oldest will not come any more
    runs[1].first = std::min(runs[0].first, runs[1].first);
    runs[1].last = std::max(runs[0].last, runs[1].last);
    runs.erase(runs.begin());
  }
  runs.push_back({sender, place, place});
  return true;
}

void MessageReceiver::link_ready(storage::NodeId peer) {
  const auto row = received_.find(peer);
  if (row == received_.end()) return;
  cluster_.send_to(peer, peer::MessagesAck{row->second.last}, peer::Messages::kSince);
}

void MessageReceiver::peer_session_closed(const Session& session) {
  const auto came_on_it = [&](const Held& held) { return held.session == session.id; };
  if (std::any_of(held_.begin(), held_.end(), came_on_it)) {
    for (Held& held : held_) held.until_us = 0;  // the records may never come
    deliver_due();
    for (Held& held : held_) {
      if (came_on_it(held)) held.session = 0;
    }
  }
  std::erase_if(received_, [&](const auto& row) { return row.second.session == session.id; });
  recorded_.connection_closed();
}

}  // namespace kvorum::server
