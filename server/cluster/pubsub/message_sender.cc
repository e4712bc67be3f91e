#include "server/cluster/pubsub/message_sender.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "base/long_work.h"
#include "base/text.h"
#include "server/cluster/links/peer_link.h"
#include "server/cluster/links/peer_sessions.h"
#include "server/cluster/pubsub/subscriber_reports.h"
#include "server/engine/replies/reply_gates.h"
#include "server/engine/replies/waiting_sessions.h"

namespace kvorum::server {

using storage::NodeId;

uint64_t MessageSender::add(const peer::PackedMessage& message, storage::Lsn gate,
                            int64_t delay_us) {
  Queued added{gate > log_.commit().lsn ? gate : storage::Lsn{0}, clock_.patience_us(), {}};
  peer::append_message(message, added.bytes);
  added.delay_us = delay_us;
  newest_message_ = newest() + 1;
  return enqueue(std::move(added));
}

uint64_t MessageSender::add_marker() {
  // One marker serves all subscriptions until it leaves.
  if (newest_marker_ == newest() && newest_marker_ > released_) return replies_wait_ ? newest() : 0;
  newest_marker_ = newest() + 1;
  return enqueue({storage::Lsn{0}, clock_.patience_us(), {}});
}

MessageSender::Receiver& MessageSender::receiver_of(NodeId peer) {
  const auto [row, added] = receivers_.try_emplace(peer);
  if (added)
    row->second = {.sent = newest(), .confirmed = newest(), .progress_us = clock_.patience_us()};
  return row->second;
}

uint64_t MessageSender::enqueue(Queued queued) {
  for (const auto& [peer, link] : cluster_.links()) receiver_of(peer);
  bytes_ += sizeof(Queued) + queued.bytes.size();
  queue_.push_back(std::move(queued));
  const bool waits = std::any_of(receivers_.begin(), receivers_.end(),
                                 [&](const auto& row) { return awaited(row.first, row.second); });
  replies_wait_ |= waits;
  return waits ? newest() : 0;
}

void MessageSender::forget_above(storage::Lsn kept) {
  for (size_t i = released_ - before_queue_; i < queue_.size(); ++i) {
    if (queue_[i].gate <= kept) continue;
    bytes_ -= queue_[i].bytes.size();
    queue_[i] = {storage::Lsn{0}, queue_[i].added_us, {}};
  }
}

// The silence does not count while this node is the one that is cut off.
int64_t MessageSender::silent_us(const Receiver& receiver) const {
  if (receiver.skipped_after == 0 && receiver.confirmed == newest()) return 0;
  const int64_t since_us =
      receiver.skipped_after != 0 ? receiver.progress_us : queued(receiver.confirmed + 1).added_us;
  return clock_.patience_us() - std::max({receiver.confirmed_us, since_us, cut_off_until_us_});
}

// A node that hangs, or whose link stays down, is not waited for. Otherwise each PUBLISH would take
// an election timeout.
bool MessageSender::is_confirming(const Receiver& receiver) const {
  return receiver.ever_linked && receiver.skipped_after == 0 && receiver.confirmed < newest() &&
         silent_us(receiver) < cluster_.election_timeout_us();
}

// True if a publisher's reply has to wait for the peer. One that has not been heard lately may have
// subscribers of which it could not tell.
bool MessageSender::owes_message(NodeId peer, const Receiver& receiver) const {
  if (first_missing(receiver) > newest_message_) return false;
  if (subscribers_.has_subscribers(peer)) {
    if (is_confirming(receiver)) return true;
  } else if (clock_.monotonic_us() - sessions_.heard_us(peer) < cluster_.election_timeout_us()) {
    return false;
  }
  const std::optional<storage::Position>& record = receiver.left_behind;
  // The log may have been compacted beyond the record.
  return !record || *record > log_.commit() ||
         !cluster_.replica().committed(*record).value_or(true);
}

uint64_t MessageSender::first_missing(const Receiver& receiver) const {
  const uint64_t confirmed = receiver.skipped_after != 0 ? 0 : receiver.confirmed;
  return std::max(confirmed, failed_through_) + 1;
}

bool MessageSender::awaited(NodeId peer, const Receiver& receiver) const {
  // The leader counts the receivers of every PUBLISH, so it is awaited even without a link.
  const bool needs_marker = receiver.linked || peer == cluster_.leader();
  return owes_message(peer, receiver) ||
         (needs_marker && receiver.confirmed < newest_marker_ && is_confirming(receiver));
}

uint64_t MessageSender::confirmed() const {
  uint64_t everywhere = UINT64_MAX;
  if (!replies_wait_) return everywhere;
  for (const auto& [peer, receiver] : receivers_) {
    if (awaited(peer, receiver)) everywhere = std::min(everywhere, first_missing(receiver) - 1);
  }
  return everywhere;
}

bool MessageSender::is_confirmed_by(NodeId peer, uint64_t number) const {
  const auto row = receivers_.find(peer);
  return row != receivers_.end() && row->second.confirmed >= number;
}

bool MessageSender::owes_messages() const {
  if (queue_.empty() && !replies_wait_) return false;
  return std::ranges::any_of(receivers_, [&](const auto& row) {
    const auto& [peer, receiver] = row;
    return (replies_wait_ && owes_message(peer, receiver)) ||
           (receiver.linked && receiver.confirmed < newest_message_ && is_confirming(receiver));
  });
}

bool MessageSender::keeps_up(NodeId peer) const {
  const auto row = receivers_.find(peer);
  return row != receivers_.end() && row->second.linked && row->second.skipped_after == 0 &&
         silent_us(row->second) < cluster_.election_timeout_us() / 2;
}

bool MessageSender::falls_behind(NodeId peer) const {
  const auto row = receivers_.find(peer);
  if (row == receivers_.end()) return false;
  const Receiver& receiver = row->second;
  if (receiver.skipped_after != 0) return true;
  if (receiver.confirmed >= std::min(newest_message_, released_)) return false;
  // No reply would wait for the link of a node without subscribers.
  return silent_us(receiver) >= cluster_.election_timeout_us() / 2 ||
         (!receiver.linked && !subscribers_.has_subscribers(peer));
}

void MessageSender::leave_behind(NodeId peer, std::optional<storage::Position> record) {
  receiver_of(peer).left_behind = record;
}

uint64_t MessageSender::last_unconfirmed_by(NodeId peer) const {
  const auto row = receivers_.find(peer);
  if (row == receivers_.end() || row->second.skipped_after != 0) return 0;
  return row->second.confirmed < newest_message_ ? newest_message_ : 0;
}

// --- Links.

// A new process gets what the last one has not confirmed too: it knows which messages are for its
// subscribers.
void MessageSender::link_ready(NodeId peer) {
  Receiver& receiver = receiver_of(peer);
  log_end_of_loss(peer);
  receiver.linked = receiver.ever_linked = true;
  receiver.linked_after = newest();
  // A former leader skips the messages whose PUBLISH has failed: they would come behind those of
  // the next leader.
  if (!cluster_.leads())
    receiver.confirmed = std::max(receiver.confirmed, std::min(failed_through_, released_));
  receiver.sent = receiver.confirmed;
  receiver.unconfirmed_bytes = receiver.skipped_after = 0;
  receiver.confirmed_us = receiver.progress_us = clock_.patience_us();
  receiver.must_tell_loss = receiver.newest_lost != 0;
  send(peer, receiver);  // before the peer hears of later commits
}

void MessageSender::link_lost(NodeId peer) {
  const auto row = receivers_.find(peer);
  if (row == receivers_.end()) return;
  Receiver& receiver = row->second;
  count_lost(peer, std::exchange(receiver.in_doubt, 0));
  receiver.linked = false;
  receiver.sent = receiver.confirmed;
  receiver.unconfirmed_bytes = 0;
}

void MessageSender::receive(NodeId from, const peer::MessagesAck& ack) {
  const auto row = receivers_.find(from);
  if (row == receivers_.end() || ack.last > row->second.sent) return;
  Receiver& receiver = row->second;
  if (receiver.skipped_after != 0 && ack.last >= receiver.skipped_after) {
    receiver.skipped_after = receiver.in_doubt = 0;
    receiver.must_tell_loss = receiver.newest_lost != 0;
    log_end_of_loss(from);
  }
  while (receiver.confirmed < ack.last) {
    receiver.confirmed_us = clock_.patience_us();
    receiver.unconfirmed_bytes -= queued(++receiver.confirmed).bytes.size();
  }
  trim();
  open_gates_();
}

// --- Sending.

void MessageSender::send_until(storage::Lsn commit) {
  const auto must_tell = [](const auto& row) { return row.second.must_tell_loss; };
  if (queue_.empty() && std::ranges::none_of(receivers_, must_tell)) return;
  for (; released_ < newest() && queued(released_ + 1).gate <= commit; ++released_) {
    Queued& each = queue_[released_ - before_queue_];
    // Its publisher has waited for the same record, so it is published only now.
    if (each.gate != storage::Lsn{0}) each.added_us = clock_.patience_us();
  }
  for (auto& [peer, receiver] : receivers_) send(peer, receiver);
  const bool was_backed_up = backed_up();
  trim();
  if (was_backed_up && !backed_up()) waits_.wake_all();
}

void MessageSender::send(NodeId peer, Receiver& receiver) {
  if (receiver.skipped_after != 0) return skip(peer, receiver);
  const bool tells_loss = std::exchange(receiver.must_tell_loss, false);
  PeerLink* const link = receiver.linked ? cluster_.ready_link(peer) : nullptr;
  if (link == nullptr) return;
  if (tells_loss) link->send_bulk(next_batch(receiver));
  while (receiver.sent < released_ && receiver.unconfirmed_bytes < kWindowBytes) {
    // Markers take none of the window, and follow reports that wait for room on the link.
    if (receiver.sent >= newest_message_ && link->full()) break;
    link->send_bulk(next_batch(receiver));
  }
}

// The messages of a batch have consecutive numbers. If they were delayed, here or between shards,
// they are also of about the same age. The peer picks their receivers by the lowest.
peer::Messages MessageSender::next_batch(Receiver& receiver) {
  constexpr int64_t kSameAgeUs = 1000;
  const int64_t now_us = clock_.patience_us();
  peer::Messages batch;
  int64_t first_waited_us = 0;
  batch.start = start_;
  batch.lost = receiver.newest_lost;
  if (batch.lost != 0) batch.lost_age_us = now_us - receiver.lost_added_us;
  for (uint64_t next = 0; receiver.sent < released_; ++receiver.sent) {
    const uint64_t number = receiver.sent + 1;
    const Queued& each = queued(number);
    if (each.bytes.empty()) continue;
    const bool is_delayed = number <= receiver.linked_after || each.delay_us != 0;
    const int64_t waited_us = is_delayed ? now_us - each.added_us + each.delay_us : 0;
    if (next == 0) {
      batch.first = number;
      batch.waited_us = first_waited_us = waited_us;
    } else if (number != next || batch.bytes.size() + each.bytes.size() > peer::kPartBytes ||
               std::abs(waited_us - first_waited_us) > kSameAgeUs) {
      break;
    }
    next = number + 1;
    batch.waited_us = std::min(batch.waited_us, waited_us);
    base::append_long(batch.bytes, each.bytes);
  }
  batch.last = receiver.sent;
  receiver.unconfirmed_bytes += batch.bytes.size();
  receiver.progress_us = now_us;
  return batch;
}

void MessageSender::trim() {
  uint64_t needless = receivers_.empty() ? newest() : UINT64_MAX;
  for (const auto& [peer, receiver] : receivers_) needless = std::min(needless, receiver.confirmed);
  for (; before_queue_ < needless; ++before_queue_) {
    bytes_ -= sizeof(Queued) + queue_.front().bytes.size();
    queue_.pop_front();
  }
  released_ = std::max(released_, before_queue_);
}

// --- Giving up.

// A node that takes nothing may hang for good. Publishers wait for it only if it has subscribers
// and a link.
bool MessageSender::must_give_up(NodeId peer, const Receiver& receiver) const {
  const int64_t now_us = clock_.patience_us();
  if (!receiver.linked && receiver.confirmed < newest() &&
      now_us - queued(receiver.confirmed + 1).added_us >= kKeptUs) {
    return true;
  }
  const int64_t limit_us = receiver.linked && subscribers_.has_subscribers(peer)
                               ? 1000 * options_.write_timeout_ms
                               : cluster_.election_timeout_us();
  return backed_up() && now_us - receiver.progress_us >= limit_us;
}

void MessageSender::note_whether_cut_off() {
  if (cluster_.outage() || cluster_.ready_link(cluster_.leader()) != nullptr) {
    is_cut_off_ = false;
  } else if (cluster_.leads()) {
    is_cut_off_ = cluster_.replica().settled() && !cluster_.replica().hears_majority();
  }
  if (is_cut_off_) cut_off_until_us_ = clock_.patience_us();
}

void MessageSender::tick() {
  note_whether_cut_off();
  std::erase_if(receivers_, [&](const auto& row) { return !cluster_.links().contains(row.first); });
  for (auto& [peer, receiver] : receivers_) {
    if (receiver.sent >= released_) receiver.progress_us = clock_.patience_us();
    if (!must_give_up(peer, receiver)) continue;
    receiver.skipped_after = std::max<uint64_t>(receiver.sent, 1);
    skip(peer, receiver);
  }
  // Replies may have waited for long enough, or for a link that is gone.
  if (!replies_wait_) return;
  fail_unconfirmed();
  replies_wait_ = confirmed() != UINT64_MAX;
  open_gates_();
}

// Only a leader can leave a node behind, and only if it can commit that.
void MessageSender::fail_unconfirmed() {
  const int64_t limit_us =
      cluster_.election_timeout_us() + (cluster_.leads() ? 1000 * options_.write_timeout_ms : 0);
  const bool is_hopeless = std::ranges::any_of(receivers_, [&](const auto& row) {
    const auto& [peer, receiver] = row;
    return owes_message(peer, receiver) && (cluster_.outage() || silent_us(receiver) >= limit_us);
  });
  if (!is_hopeless) return;
  gates_.fail_messages_above(confirmed());
  failed_through_ = newest_message_;
}

void MessageSender::skip(NodeId peer, Receiver& receiver) {
  const uint64_t through = std::max(receiver.sent, released_);
  count_lost(peer, count_messages(receiver.sent, through));
  receiver.in_doubt += count_messages(receiver.confirmed, receiver.sent);
  for (uint64_t number = through; number > receiver.confirmed; --number) {
    if (queued(number).bytes.empty()) continue;
    receiver.newest_lost = number;
    receiver.lost_added_us = queued(number).added_us;
    break;
  }
  receiver.sent = receiver.confirmed = through;
  receiver.unconfirmed_bytes = 0;
}

void MessageSender::give_up() {
  for (auto& [peer, receiver] : receivers_) {
    count_lost(peer,
               count_messages(receiver.confirmed, newest()) + std::exchange(receiver.in_doubt, 0));
    receiver.sent = receiver.confirmed = newest();
    receiver.unconfirmed_bytes = 0;
  }
  trim();
}

uint64_t MessageSender::count_messages(uint64_t after, uint64_t through) const {
  uint64_t count = 0;
  while (after < through) count += queued(++after).bytes.empty() ? 0 : 1;
  return count;
}

void MessageSender::count_lost(NodeId peer, uint64_t messages) {
  if (messages == 0 || !subscribers_.has_subscribers(peer)) return;
  statistics_.messages_lost += messages;
  uint64_t& lost = lost_[peer];
  if (lost == 0) {
    host_.log(LogLevel::kWarning,
              base::concat("published messages are lost for the subscribers of node ", peer.value(),
                           ": that node is unreachable or hung"));
  }
  lost += messages;
}

void MessageSender::log_end_of_loss(NodeId peer) {
  const auto row = lost_.extract(peer);
  if (row.empty()) return;
  host_.log(LogLevel::kInfo, base::concat("node ", peer.value(),
                                          " gets published messages again; it may "
                                          "have missed ",
                                          row.mapped()));
}

}  // namespace kvorum::server
