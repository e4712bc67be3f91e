#include "server/shell/net/threads/served_socket.h"

#include <algorithm>
#include <utility>

#include "base/buffers.h"
#include "base/check.h"
#include "resp/commands_ahead.h"
#include "server/shell/net/threads/io_thread.h"
#include "server/shell/net/tls/tls_transport.h"

namespace kvorum::server {

ServedSocket::ServedSocket(IoThread& thread, ThreadTransport& other_half, SocketKind kind,
                           std::shared_ptr<TlsStream> tls)
    : thread_(thread), other_half_(other_half), kind_(kind), tls_(std::move(tls)) {}

void ServedSocket::carry_out(const Order& order) {
  switch (order.kind) {
    case Order::Kind::kAccept:
      return accept(static_cast<int>(order.number));
    case Order::Kind::kReadMore:
      readable_bytes_ += order.number;
      if (!reading_ && readable_bytes_ != 0) start_reading();
      return;
    case Order::Kind::kTellIfSent:
      asked_if_sent_ = true;
      return tell_if_sent();
    case Order::Kind::kProbeIfIdle:
      return transport_->probe_when_idle(static_cast<int>(order.number));
    case Order::Kind::kEndIfSilent:
      return transport_->end_when_machine_is_silent();
    case Order::Kind::kDiscardInput:
      return transport_->discard_input();
    case Order::Kind::kShutDown:
      return transport_->shut_down();
    case Order::Kind::kClose:
      return transport_->close();
    case Order::Kind::kWrite:
    case Order::Kind::kStopThread:
      break;
  }
  CHECK(false) << "an order that is not for a connection";
}

void ServedSocket::accept(int socket) {
  TransportEvents& events = *this;
  transport_ = tls_ != nullptr ? &make_tls_transport(thread_.loop(), std::move(tls_), events)
                               : &make_socket_transport(thread_.loop(), kind_, events);
  // The loop polls this descriptor until it orders kClose, so a failure must not close it. libuv
  // has taken this socket once before.
  CHECK(transport_->accept(socket).ok());
  start_reading();
}

void ServedSocket::report(Report::Kind kind) { thread_.report({&other_half_, kind}); }

// --- Reading.

void ServedSocket::start_reading() {
  reading_ = true;
  if (!input_end_.done() || transport_->start_reading().ok()) return;
  end_input({Transfer::Outcome::kFailed, 0, "the socket cannot be read"});
}

void ServedSocket::stop_reading() {
  reading_ = false;
  transport_->stop_reading();
}

std::span<char> ServedSocket::input_room() {
  if (thread_.loop_is_behind()) return {};
  const std::span<char> buffer = thread_.read_buffer();
  return buffer.first(
      std::min(readable_bytes_, in_long_argument_ ? buffer.size() : kClientReadBytes));
}

void ServedSocket::received(Transfer transfer) {
  if (transfer.outcome == Transfer::Outcome::kNoRoom) {
    stop_reading();
    return report(Report::Kind::kPaused);
  }
  if (!transfer.done()) return end_input(transfer);
  readable_bytes_ -= transfer.bytes;
  if (readable_bytes_ == 0) stop_reading();
  const std::string_view input(thread_.read_buffer().data(), transfer.bytes);
  Mail<Report>& mail = thread_.outgoing();
  const size_t marks_before = mail.marks.size();
  const size_t first_command = resp::find_commands(input, mail.marks);
  const size_t marks = mail.marks.size() - marks_before;
  in_long_argument_ = input.size() >= kClientReadBytes && input.find("\r\n$") == input.npos;
  mail.bytes.append(input);
  thread_.report({&other_half_, Report::Kind::kInput, transfer.bytes, static_cast<uint32_t>(marks),
                  static_cast<uint32_t>(first_command)});
}

void ServedSocket::end_input(Transfer how) {
  stop_reading();
  input_end_ = how;
  report(Report::Kind::kInputEnded);
}

// --- Writing.

void ServedSocket::write(std::string_view bytes) {
  if (write_failed_) return;
  if (writing_bytes_ > 0) {
    unwritten_.append(bytes);
    return;
  }
  while (!bytes.empty()) {
    const Transfer sent = transport_->write_now(bytes);
    if (sent.outcome == Transfer::Outcome::kNotNow && transport_->write_later(bytes)) {
      writing_bytes_ = bytes.size();
      return;
    }
    if (!sent.done()) return fail_writing();
    count_sent(sent.bytes);
    bytes.remove_prefix(sent.bytes);
  }
}

void ServedSocket::write_finished(bool succeeded) {
  const size_t bytes = std::exchange(writing_bytes_, 0);
  if (!succeeded) return fail_writing();
  count_sent(bytes);
  std::string next;
  next.swap(unwritten_);
  write(next);
  tell_if_sent();
}

void ServedSocket::count_sent(size_t bytes) {
  sent_bytes_.store(sent_bytes_.load(std::memory_order_relaxed) + bytes, std::memory_order_release);
}

void ServedSocket::fail_writing() {
  write_failed_ = true;
  base::clear_and_free(unwritten_);
  report(Report::Kind::kWriteFailed);
}

void ServedSocket::tell_if_sent() {
  if (writing_bytes_ > 0 || write_failed_) return;
  if (std::exchange(asked_if_sent_, false)) report(Report::Kind::kSent);
}

}  // namespace kvorum::server
