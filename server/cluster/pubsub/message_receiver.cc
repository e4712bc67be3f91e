#include "server/cluster/pubsub/message_receiver.h"

#include <algorithm>

#include "base/long_work.h"
#include "base/text.h"
#include "server/engine/access/access.h"
#include "server/engine/host/host.h"
#include "server/engine/log/disk_writer.h"
#include "server/engine/replies/pubsub.h"
#include "server/engine/replies/tracking.h"
#include "server/engine/replies/waiting_sessions.h"

namespace kvorum::server {

void MessageReceiver::receive(const Session& from, const peer::Messages& messages) {
  std::string_view rest = resume(from.peer, messages);
  const int64_t now_us = clock_.monotonic_us();
  // A client that has subscribed since they were published may have had them at another node.
  const int64_t subscribed_by_us = subscribed_by(messages.waited_us);
  if (held_.empty()) rest = deliver(rest, may_wait(), now_us, subscribed_by_us);
  if (held_.empty() && rest.empty()) {
    note_delivered(from.peer, from.id, messages);
    return confirm();
  }
  held_.push_back({.sender = from.peer,
                   .session = from.id,
                   .messages = {messages.last, base::copy_of_long(rest), messages.start},
                   .term = cluster_.term(),
                   .until_us = clock_.patience_us() + 2 * cluster_.heartbeat_us(),
                   .came_us = now_us,
                   .subscribed_by_us = subscribed_by_us});
}

std::string_view MessageReceiver::resume(storage::NodeId sender, const peer::Messages& messages) {
  std::string_view rest = messages.bytes;
  Progress& progress = progress_of(sender, messages.start);
  if (messages.lost > progress.accepted) {
    disconnect_subscribers(time_before(messages.lost_age_us),
                           base::concat("messages that node ", sender.value(), " could not send"));
  }
  peer::PackedMessage repeated;
  for (uint64_t number = messages.first; number <= progress.accepted; ++number) {
    if (!peer::take_message(rest, repeated)) break;
  }
  progress.accepted = std::max({progress.accepted, messages.lost, messages.last});
  return rest;
}

// A new process numbers its messages from 1 again.
MessageReceiver::Progress& MessageReceiver::progress_of(storage::NodeId sender, uint64_t start) {
  Progress& progress = progress_[sender];
  if (progress.start != start) progress = {.start = start};
  return progress;
}

// The latest time here at which something of this age can have happened. The sender's clock may run
// a little faster than this one.
int64_t MessageReceiver::time_before(int64_t age_us) const {
  return clock_.monotonic_us() - (age_us - age_us / 100);
}

// The latest time at which a client can have subscribed under a former leader.
int64_t MessageReceiver::before_this_term_us() const {
  return seen_term_ == cluster_.term() ? term_seen_us_ - 1 : PubSub::kAnyTime;
}

void MessageReceiver::records_skipped() {
  if (publications_.wants_events()) {
    disconnect_subscribers(PubSub::kAnyTime, "keyspace events, as this node has loaded a snapshot");
  } else if (lacks_earlier_terms()) {
    // The records may have had the only copies of a former leader's messages.
    disconnect_subscribers(before_this_term_us(),
                           "messages of a former leader, as this node has loaded a snapshot");
  }
}

void MessageReceiver::note_gap(const peer::Gap& gap, storage::Term term, int64_t subscribed_by_us) {
  if (gap.node == storage::kNobody) {
    const int64_t sent_us = std::min(subscribed_by_us, clock_.monotonic_us());
    disconnect_subscribers(sent_us - (gap.age_us - gap.age_us / 100), "messages of another shard",
                           /*spares_shard_channels=*/true);
  } else if (gap.node == cluster_.identity().node) {
    disconnect_subscribers(subscribed_by_us, "messages that a former leader could not send");
    gap_term_ = std::max(gap_term_, term);
  }
}

void MessageReceiver::disconnect_subscribers(int64_t subscribed_by_us, std::string_view missed,
                                             bool spares_shard_channels) {
  note_disconnected(pubsub_.disconnect(subscribed_by_us, spares_shard_channels), missed);
}

void MessageReceiver::note_disconnected(size_t subscribers, std::string_view missed) {
  if (subscribers == 0) return;
  host_.log(
      LogLevel::kWarning,
      base::concat(subscribers, " subscribers are disconnected: they may have missed ", missed));
}

void MessageReceiver::note_delivered(storage::NodeId sender, uint64_t session,
                                     const peer::Messages& messages) {
  if (session != 0) received_[sender] = {session, messages.last, /*confirmed=*/false};
  Progress& progress = progress_[sender];
  if (messages.start != progress.start) return;
  progress.delivered = std::max(progress.delivered, messages.last);
  if (std::exchange(sessions_wait_, false)) waits_.wake_all();
}

bool MessageReceiver::has_delivered(storage::NodeId sender, uint64_t number) {
  const bool delivered = number <= progress_[sender].delivered;
  sessions_wait_ |= !delivered;
  return delivered;
}

// A record that is not applied yet may have withdrawn a subscriber's right long ago. A node that
// does not know the cluster's login has let nobody subscribe whose right could be in doubt.
bool MessageReceiver::doubts_users(int64_t came_us) const {
  return access_.logins().knows_cluster_login() && !access_.trusts_users_at(came_us);
}

// Messages are dropped with the record that they wait for. If their command is repeated, or the
// record is committed after all, this node would take them for duplicates.
void MessageReceiver::check_own_messages() {
  if (own_gate_ == storage::Position()) return;
  const replication::TermIndex& terms = cluster_.replica().log();
  const bool is_cut =
      !log_.leading() && own_gate_.lsn >= terms.base().lsn && !terms.contains(own_gate_);
  if (is_cut) disconnect_subscribers(PubSub::kAnyTime, "messages of writes that were undone here");
  if (is_cut || own_gate_ <= log_.commit()) own_gate_ = {};
}

bool MessageReceiver::may_wait() const {
  if (!cluster_.started()) return false;
  const bool observed = publications_.wants_events() || tracking_.anyone() ||
                        (lacks_earlier_terms() && pubsub_.anyone());
  return observed && !log_.leading() && !log_.disk().full() && !read_index_.behind();
}

std::string_view MessageReceiver::deliver(std::string_view bytes, bool patient, int64_t came_us,
                                          int64_t subscribed_by_us) {
  check_own_messages();
  std::string_view rest = bytes;
  bool dropped = false;
  for (peer::PackedMessage message; peer::take_message(rest, message); bytes = rest) {
    if (const std::optional<peer::Gap> gap = peer::gap_in(message)) {
      note_gap(*gap, message.record.term, subscribed_by_us);
      continue;
    }
    const bool early = message.record.lsn > log_.applied().lsn;
    if (early && patient) break;
    if (early && doubts_users(came_us)) {
      if (!cluster_.outage() && !cluster_.removed()) break;
      if (!std::exchange(dropped, true)) access_.drop_subscribers();
    }
    if (message.record != storage::Position() && cluster_.started() &&
        message.record.term < cluster_.term()) {
      deliver_late(message, subscribed_by_us);
    } else if (is_new(message.id)) {
      recorded_.receive(message, subscribed_by_us);
    }
  }
  return bytes;
}

// A former leader's message may have been stuck on its link since before a subscription of this
// term. Or it was published after that, by a leader whose clock had stood still. Such a subscriber
// may neither get it nor miss it. A recorded message is committed, so it is the older one.
void MessageReceiver::deliver_late(const peer::PackedMessage& message, int64_t subscribed_by_us) {
  const bool is_dropped = message.record.term < gap_term_;
  if (!is_dropped && !is_new(message.id)) return;
  const int64_t surely_by_us = std::min(subscribed_by_us, before_this_term_us());
  if (message.number == 0) {
    note_disconnected(pubsub_.disconnect_receivers(message.channel, surely_by_us, subscribed_by_us),
                      "a message of a former leader");
  }
  if (!is_dropped) recorded_.receive(message, surely_by_us);
}

storage::Lsn MessageReceiver::deliver_due() {
  if (log_.leading()) recorded_.end_turn();  // before this leader publishes anything itself
  for (; !held_.empty(); held_.pop_front()) {
    Held& oldest = held_.front();
    const bool patient =
        may_wait() && oldest.term == cluster_.term() && clock_.patience_us() < oldest.until_us;
    const std::string_view all = oldest.messages.bytes;
    const size_t left = deliver(all.substr(oldest.delivered_bytes), patient, oldest.came_us,
                                oldest.subscribed_by_us)
                            .size();
    oldest.delivered_bytes = all.size() - left;
    std::string_view rest = all.substr(oldest.delivered_bytes);
    if (peer::PackedMessage next; peer::take_message(rest, next)) return next.record.lsn;
    note_delivered(oldest.sender, oldest.session, oldest.messages);
  }
  return storage::Lsn::max();
}

void MessageReceiver::end_turn() {
  if (std::exchange(seen_term_, cluster_.term()) != cluster_.term())
    term_seen_us_ = clock_.monotonic_us();
  if (own_gate_ != storage::Position()) check_own_messages();
  deliver_due();
  confirm();
  recorded_.end_turn();
}

void MessageReceiver::confirm() {
  for (auto& [sender, received] : received_) {
    if (std::exchange(received.confirmed, true)) continue;
    cluster_.send_to(sender, peer::MessagesAck{received.last});
  }
}

bool MessageReceiver::is_new(const MessageId& id) {
  // Far more clients than can publish between the loss of a leader and the second attempt.
  constexpr size_t kPublishersPerTable = 50'000;
  if (id.publisher == 0) return true;
  if (newer_.size() >= kPublishersPerTable) older_ = std::exchange(newer_, {});
  const auto [row, added] = newer_.try_emplace(id.publisher);
  if (const auto old = added ? older_.find(id.publisher) : older_.end(); old != older_.end()) {
    row->second = old->second;
  }
  const std::pair place(id.serial, id.index);
  if (place <= row->second) return false;
  row->second = place;
  return true;
}

void MessageReceiver::link_ready(storage::NodeId peer, uint64_t peer_start) {
  progress_of(peer, peer_start);
  const auto row = received_.find(peer);
  if (row == received_.end()) return;
  cluster_.send_to(peer, peer::MessagesAck{row->second.last});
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
