#include "server/shell/loop/reply_sender.h"

#include "server/shell/loop/server.h"

namespace kvorum::server {

namespace {

// At most this much is copied into one write request when the socket is full.
constexpr size_t kWriteBytes = 1 << 20;
// This many bytes of replies are worth a system call of their own.
constexpr size_t kMaxDeferredBytes = 16 * 1024;

}  // namespace

// Sending costs more than most commands do, so +QUEUED, for example, leaves with the reply of EXEC.
bool ReplySender::can_join_later_replies() const {
  const size_t sendable = session_->output.sendable().size();
  const bool more_follow = sendable < session_->output.size() || session_->forwarding.commands != 0;
  return more_follow && sendable > 0 && sendable < kMaxDeferredBytes && session_->open() &&
         !session_->blocked_anywhere() && !server_.script_busy();
}

void ReplySender::defer() {
  if (!can_join_later_replies()) return;
  deferred_bytes_ = session_->output.sendable().size();
  if (!std::exchange(awaits_tick_, true)) server_.input_queue().defer(*this);
}

void ReplySender::stop_deferring() {
  awaits_tick_ = false;
  if (std::exchange(deferred_bytes_, 0) != 0) session_->make_ready();
}

bool ReplySender::send(Transport& transport) {
  OutputQueue& output = session_->output;
  const bool nothing_new = output.sendable().size() == deferred_bytes_;
  if (nothing_new && can_join_later_replies()) return true;
  deferred_bytes_ = 0;
  while (!writing() && !output.sendable().empty()) {
    const Transfer sent = transport.write_now(output.sendable());
    if (sent.outcome == Transfer::Outcome::kNotNow) return queue_write(transport);
    if (!sent.done()) return false;
    server_.count_output(*session_, sent.bytes);
    output.sent(sent.bytes);
    if (!session_->subscriptions.any())
      session_->activity.last_interaction_us = server_.node().clock().monotonic_us();
    // Encrypting may be slower than the client reads. The socket is then never full.
    if (encrypts_ && !output.sendable().empty()) return queue_write(transport);
  }
  return true;
}

bool ReplySender::queue_write(Transport& transport) {
  const std::string_view bytes = session_->output.sendable().substr(0, kWriteBytes);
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
