#include "server/shell/net/threads/thread_transport.h"

#include <poll.h>

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace kvorum::server {

ThreadTransport::ThreadTransport(IoThreads& threads, SocketKind kind,
                                 std::shared_ptr<TlsStream> tls, SocketAddresses addresses,
                                 TransportEvents& events)
    : threads_(threads),
      worker_(threads.add_connection()),
      events_(events),
      served_(std::make_unique<ServedSocket>(*worker_.thread, *this, kind, std::move(tls))),
      kind_(kind),
      addresses_(std::move(addresses)) {}

void ThreadTransport::order(Order::Kind kind, size_t number) {
  worker_.orders.letters.push_back({served_.get(), kind, static_cast<uint32_t>(number)});
  if (worker_.orders.is_full()) worker_.post();
}

absl::Status ThreadTransport::accept(int socket) {
  descriptor_ = socket;
  order(Order::Kind::kAccept, static_cast<size_t>(socket));
  return absl::OkStatus();
}

absl::Status ThreadTransport::connect(const sockaddr_storage&, const std::string&) {
  return absl::InvalidArgumentError("an I/O thread serves only accepted connections");
}

void ThreadTransport::close() {
  closing_ = true;
  reading_ = false;
  if (due_) threads_.forget_due(*this);
  count_bytes_while_above_share(0);
  descriptor_ = -1;
  threads_.connection_closes(worker_);
  order(Order::Kind::kClose);
}

void ThreadTransport::closed() {
  TransportEvents& events = events_;
  delete this;
  events.closed();
}

void ThreadTransport::probe_when_idle(int seconds) {
  order(Order::Kind::kProbeIfIdle, static_cast<size_t>(seconds));
}

Readiness ThreadTransport::readiness(int events) const {
  return {.readable = has_input(),
          .input_ended = !input_end_.done() || (events & POLLRDHUP) != 0,
          .broken = (events & (POLLERR | POLLHUP | POLLNVAL)) != 0};
}

// --- Events.

void ThreadTransport::take_input(std::string_view bytes, const resp::FoundCommands& found,
                                 bool at_once) {
  if (closing_) return;
  if (at_once && reading_ && unread_.empty()) {
    const std::span<char> room = events_.input_room();
    if (room.size() >= bytes.size()) {
      bytes.copy(room.data(), bytes.size());
      count_used(bytes.size());
      found_ = found;
      events_.received({Transfer::Outcome::kDone, static_cast<uint32_t>(bytes.size()), ""});
      found_ = {};
      return;
    }
  }
  unread_.append(bytes);
  at_once ? call_events() : call_events_later();
}

void ThreadTransport::take_report(Report::Kind kind, bool at_once) {
  if (closing_) return;
  if (kind == Report::Kind::kPaused) return order(Order::Kind::kReadMore);
  if (kind == Report::Kind::kInputEnded) input_end_ = served_->input_end();
  if (kind == Report::Kind::kSent) asked_if_sent_ = false;
  if (kind == Report::Kind::kWriteFailed) write_failed_ = true;
  if (bytes_while_above_share_ != 0) count_bytes_while_above_share(unsent_bytes());
  at_once ? call_events() : call_events_later();
}

void ThreadTransport::call_events_later() {
  if (!std::exchange(due_, true)) threads_.call_later(*this);
}

void ThreadTransport::call_due_events() {
  due_ = false;
  call_events();
}

// Any event may close the transport.
void ThreadTransport::call_events() {
  if (write_failed_ && !std::exchange(failure_told_, true)) {
    writes_later_ = false;
    events_.write_finished(false);
  }
  if (!closing_ && writes_later_ && all_sent()) {
    writes_later_ = false;
    events_.write_finished(true);
  }
  if (!closing_ && wants_room_ && all_sent()) {
    wants_room_ = false;
    events_.has_room();
  }
  if (!closing_ && (writes_later_ || wants_room_)) ask_if_sent();  // more was written meanwhile
  while (reading_ && has_input()) {
    const Transfer input = read_now(events_.input_room());
    if (!input.done() && input.outcome != Transfer::Outcome::kNoRoom) reading_ = false;
    events_.received(input);
  }
}

// --- Reading.

absl::Status ThreadTransport::start_reading() {
  reading_ = true;
  if (has_input()) call_events_later();
  return absl::OkStatus();
}

Transfer ThreadTransport::read_now(std::span<char> room) {
  if (room.empty()) return {Transfer::Outcome::kNoRoom, 0, ""};
  if (unread_.empty()) {
    return input_end_.done() ? Transfer{Transfer::Outcome::kNotNow, 0, ""} : input_end_;
  }
  const size_t bytes = unread_.copy(room.data(), room.size());
  unread_.erase(0, bytes);
  if (unread_.empty()) unread_.shrink_to_fit();
  count_used(bytes);
  return {Transfer::Outcome::kDone, static_cast<uint32_t>(bytes), ""};
}

void ThreadTransport::count_used(size_t bytes) {
  used_bytes_ += bytes;
  if (used_bytes_ < ServedSocket::kMaxUnusedInputBytes / 2) return;
  order(Order::Kind::kReadMore, std::exchange(used_bytes_, 0));
}

// --- Writing.

size_t ThreadTransport::hand_over(std::span<const std::string_view> pieces, size_t most) {
  size_t bytes = 0;
  for (const std::string_view piece : pieces) {
    const std::string_view taken = piece.substr(0, most - bytes);
    worker_.orders.bytes.append(taken);
    bytes += taken.size();
  }
  handed_bytes_ += bytes;
  order(Order::Kind::kWrite, bytes);
  threads_.count_write();
  return bytes;
}

Transfer ThreadTransport::write_now(std::string_view bytes) {
  return write_now(std::span(&bytes, 1));
}

Transfer ThreadTransport::write_now(std::span<const std::string_view> pieces) {
  if (write_failed_) return {Transfer::Outcome::kFailed, 0, "an earlier write has failed"};
  size_t bytes = 0;
  for (const std::string_view piece : pieces) bytes += piece.size();
  const size_t share = threads_.share_bytes(), pool = threads_.pool_bytes();
  const size_t taken_by_others = threads_.bytes_of_clients_above_share() - bytes_while_above_share_;
  const size_t most = std::clamp(pool - std::min(pool, taken_by_others), share, kMaxUnsentBytes);
  // The thread keeps writing its count, so a look at it costs a miss in the cache.
  if (handed_bytes_ - known_sent_bytes_ + bytes > share) known_sent_bytes_ = served_->sent_bytes();
  const uint64_t unsent = handed_bytes_ - known_sent_bytes_;
  if (writes_later_ || unsent >= most) return {Transfer::Outcome::kNotNow, 0, ""};
  const size_t taken = hand_over(pieces, most - unsent);
  if (unsent + taken > share) count_bytes_while_above_share(unsent + taken);
  return {Transfer::Outcome::kDone, static_cast<uint32_t>(taken), ""};
}

bool ThreadTransport::write_later(std::string_view bytes) {
  CHECK(!writes_later_);
  if (write_failed_) return false;
  writes_later_ = true;
  hand_over({&bytes, 1}, bytes.size());
  ask_if_sent();
  return true;
}

void ThreadTransport::wait_for_room() {
  wants_room_ = true;
  write_failed_ ? call_events_later() : ask_if_sent();
}

void ThreadTransport::count_bytes_while_above_share(size_t bytes) {
  threads_.bytes_of_clients_above_share() += bytes - std::exchange(bytes_while_above_share_, bytes);
  if (bytes != 0) ask_if_sent();
}

void ThreadTransport::ask_if_sent() {
  if (!std::exchange(asked_if_sent_, true)) order(Order::Kind::kTellIfSent);
}

size_t ThreadTransport::unsent_bytes() const {
  return write_failed_ ? 0 : handed_bytes_ - served_->sent_bytes();
}

size_t ThreadTransport::unconfirmed_bytes() const {
  // In this order: bytes that enter the socket in between must not be missed.
  const size_t at_thread = unsent_bytes();
  return at_thread + unconfirmed_in_socket(descriptor_, kind_);
}

}  // namespace kvorum::server
