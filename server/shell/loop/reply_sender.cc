#include "server/shell/loop/reply_sender.h"

#include <algorithm>
#include <array>
#include <string>

#include "server/shell/loop/server.h"

namespace kvorum::server {

namespace {

// So much is copied into a write request when the socket is full. It is only there to learn when
// there is room again: the rest may be shared with many clients.
constexpr size_t kWriteBytes = 4096;
// After so much for one client, the loop turns.
constexpr size_t kBytesAtOnce = 4 << 20;
// This many bytes of replies are worth a system call of their own.
constexpr size_t kMaxDeferredBytes = 16 * 1024;

Transfer write_sendable(const OutputQueue& output, Transport& transport) {
  if (!output.has_shared_values()) return transport.write_now(output.sendable());
  std::array<std::string_view, Transport::kMaxPieces> room;
  // One system call goes on for as long as the client keeps up.
  return transport.write_now(output.sendable_pieces(room, kBytesAtOnce));
}

}  // namespace

// Sending costs more than most commands do, so +QUEUED, for example, leaves with the reply of EXEC.
bool ReplySender::can_join_later_replies() const {
  const size_t sendable = session_->output.sendable().size();
  const bool more_follow = sendable < session_->output.size() || session_->forwarding.commands != 0;
  return more_follow && sendable > 0 && sendable < kMaxDeferredBytes && session_->open() &&
         !session_->output.has_shared_values() && !session_->blocked_anywhere() &&
         !server_.script_busy();
}

void ReplySender::defer() {
  if (!can_join_later_replies()) return;
  const std::string_view ready = session_->output.sendable();
  deferred_bytes_ = ready.size();
  // Only the replies inside a transaction are of no use alone. Others must not wait for a slow
  // sync.
  if (!ready.starts_with("+OK\r\n+QUEUED") || !ready.ends_with("+QUEUED\r\n"))
    server_.input_queue().want_tick();
  if (!std::exchange(awaits_tick_, true)) server_.input_queue().defer(*this);
}

void ReplySender::stop_deferring() {
  awaits_tick_ = false;
  if (std::exchange(deferred_bytes_, 0) != 0) session_->make_ready();
}

bool ReplySender::send(Transport& transport) {
  OutputQueue& output = session_->output;
  had_sent_all_replies_ = false;
  const bool nothing_new = output.sendable().size() == deferred_bytes_;
  if (nothing_new && can_join_later_replies()) return true;
  deferred_bytes_ = 0;
  for (size_t bytes = 0; !writing() && !output.sendable().empty();) {
    const Transfer sent = write_sendable(output, transport);
    if (sent.outcome == Transfer::Outcome::kNotNow) return queue_write(transport);
    if (!sent.done()) return false;
    server_.count_output(*session_, sent.bytes);
    output.sent(sent.bytes);
    if (!session_->subscriptions.any())
      session_->activity.last_interaction_us = server_.node().clock().monotonic_us();
    // The client may read faster than this sends or encrypts. The socket is then never full.
    bytes += sent.bytes;
    if ((encrypts_ || bytes >= kBytesAtOnce) && !output.sendable().empty())
      return queue_write(transport);
  }
  had_sent_all_replies_ =
      output.size() == 0 && session_->forwarding.commands == 0 && !session_->blocked_anywhere();
  return true;
}

// send() continues when it is written.
bool ReplySender::queue_write(Transport& transport) {
  std::array<std::string_view, Transport::kMaxPieces> room;
  const size_t most = std::max(transport.owed_bytes(), kWriteBytes);
  std::string bytes;
  for (const std::string_view piece : session_->output.sendable_pieces(room, most)) bytes += piece;
  if (!transport.write_later(bytes)) return false;
  writing_bytes_ = bytes.size();
  session_->output.sent(writing_bytes_);
  return true;
}

void ReplySender::write_finished(bool succeeded) {
  const size_t bytes = std::exchange(writing_bytes_, 0);
  if (!succeeded) return;
  server_.count_output(*session_, bytes);
  session_->activity.last_interaction_us = server_.node().clock().monotonic_us();
}

}  // namespace kvorum::server
