#include "server/cluster/pubsub/message_sender.h"

#include <algorithm>
#include <utility>

#include "base/long_work.h"
#include "base/text.h"
#include "server/cluster/pubsub/subscriber_reports.h"
#include "server/engine/replies/waiting_sessions.h"

namespace kvorum::server {

using storage::NodeId;

uint64_t MessageSender::add(const peer::PackedMessage& message, storage::Lsn gate) {
  for (const auto& [peer, link] : cluster_.links()) {
    if (!receivers_.contains(peer)) count_lost(peer, 1);
  }
  if (receivers_.empty()) return 0;
  Queued& added = queue_.emplace_back(Queued{gate, clock_.patience_us(), {}});
  peer::append_message(message, added.bytes);
  bytes_ += sizeof(Queued) + added.bytes.size();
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

// A node that hangs is not waited for, or each PUBLISH would take an election timeout.
bool MessageSender::awaited(NodeId peer, const Receiver& receiver) const {
  if (!receiver.confirms || receiver.skipped_after != 0 || receiver.confirmed == newest()) {
    return false;
  }
  const int64_t silent_us =
      clock_.patience_us() -
      std::max(receiver.confirmed_us, queued(receiver.confirmed + 1).added_us);
  return silent_us < cluster_.election_timeout_us() && subscribers_.has_subscribers(peer);
}

uint64_t MessageSender::confirmed() const {
  uint64_t everywhere = UINT64_MAX;
  if (queue_.empty()) return everywhere;
  for (const auto& [peer, receiver] : receivers_) {
    if (awaited(peer, receiver)) everywhere = std::min(everywhere, receiver.confirmed);
  }
  return everywhere;
}

// --- Links.

void MessageSender::link_ready(NodeId peer) {
  log_end_of_loss(peer);
  receivers_[peer] = {.confirms = cluster_.ready_link(peer)->version() >= peer::Messages::kSince,
                      .sent = newest(),
                      .confirmed = newest(),
                      .progress_us = clock_.patience_us()};
}

void MessageSender::link_lost(NodeId peer) {
  const auto row = receivers_.find(peer);
  if (row == receivers_.end()) return;
  count_lost(peer, newest() - row->second.confirmed + row->second.in_doubt);
  receivers_.erase(row);
}

void MessageSender::receive(NodeId from, const peer::MessagesAck& ack) {
  const auto row = receivers_.find(from);
  if (row == receivers_.end() || ack.last > row->second.sent) return;
  Receiver& receiver = row->second;
  if (receiver.skipped_after != 0 && ack.last >= receiver.skipped_after) {
    receiver.skipped_after = receiver.in_doubt = 0;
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

void MessageSender::end_turn() {
  if (queue_.empty()) return;
  const storage::Lsn commit = log_.commit().lsn;
  while (released_ < newest() && queued(released_ + 1).gate <= commit) ++released_;
  for (auto& [peer, receiver] : receivers_) send(peer, receiver);
  const bool was_backed_up = backed_up();
  trim();
  if (was_backed_up && !backed_up()) waits_.wake_all();
}

void MessageSender::send(NodeId peer, Receiver& receiver) {
  PeerLink& link = *cluster_.ready_link(peer);
  if (receiver.skipped_after != 0) {
    if (receiver.confirms || link.full()) return skip(peer, receiver);
    receiver.skipped_after = 0;
    log_end_of_loss(peer);
  }
  if (!receiver.confirms) return send_one_by_one(link, receiver);
  while (receiver.sent < released_ && receiver.unconfirmed_bytes < kWindowBytes) {
    peer::Messages batch;
    do {
      base::append_long(batch.bytes, queued(++receiver.sent).bytes);
    } while (receiver.sent < released_ &&
             batch.bytes.size() + queued(receiver.sent + 1).bytes.size() <= peer::kPartBytes);
    batch.last = receiver.sent;
    receiver.unconfirmed_bytes += batch.bytes.size();
    receiver.progress_us = clock_.patience_us();
    link.send_bulk(std::move(batch));
  }
}

void MessageSender::send_one_by_one(PeerLink& link, Receiver& receiver) {
  while (receiver.sent < released_ && !link.full()) {
    std::string_view bytes = queued(++receiver.sent).bytes;
    receiver.confirmed = receiver.sent;
    receiver.progress_us = clock_.patience_us();
    peer::PackedMessage message;
    if (!peer::take_message(bytes, message)) continue;  // forgotten
    link.send_bulk(peer::Published{std::string(message.channel), base::copy_of_long(message.text),
                                   message.record, message.number});
  }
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

// A node that takes nothing may hang for good. Without subscribers it is given up sooner.
void MessageSender::tick() {
  const int64_t now_us = clock_.patience_us();
  for (auto& [peer, receiver] : receivers_) {
    if (receiver.sent >= released_) receiver.progress_us = now_us;
    const int64_t limit_ms = subscribers_.has_subscribers(peer)
                                 ? options_.write_timeout_ms
                                 : cluster_.election_timeout_us() / 1000;
    if (!backed_up() || now_us - receiver.progress_us < 1000 * limit_ms) continue;
    receiver.skipped_after = std::max<uint64_t>(receiver.sent, 1);
    skip(peer, receiver);
  }
  // Replies may have waited for long enough, or for a link that is gone.
  if (!replies_wait_) return;
  replies_wait_ = confirmed() != UINT64_MAX;
  open_gates_();
}

void MessageSender::skip(NodeId peer, Receiver& receiver) {
  const uint64_t through = std::max(receiver.sent, released_);
  count_lost(peer, through - receiver.sent);
  receiver.in_doubt += receiver.sent - receiver.confirmed;
  receiver.sent = receiver.confirmed = through;
  receiver.unconfirmed_bytes = 0;
}

void MessageSender::give_up() {
  for (auto& [peer, receiver] : receivers_) {
    count_lost(peer, newest() - receiver.confirmed + std::exchange(receiver.in_doubt, 0));
    receiver.sent = receiver.confirmed = newest();
    receiver.unconfirmed_bytes = 0;
  }
  trim();
}

void MessageSender::count_lost(NodeId peer, uint64_t messages) {
  if (messages == 0 || !subscribers_.has_subscribers(peer)) return;
  statistics_.messages_lost += messages;
  uint64_t& lost = lost_[peer];
  if (lost == 0) {
    host_.log(LogLevel::kWarning,
              base::concat("published messages are lost for the subscribers of node ", peer.value(),
                           ": its link is down, or takes nothing"));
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
