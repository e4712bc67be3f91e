#include "server/shell/net/tls/tls_transport.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "base/buffers.h"
#include "base/check.h"
#include "base/text.h"
#include "server/shell/net/socket_transport.h"

namespace kvorum::server {

namespace {

// So much plaintext is encrypted for one send().
constexpr size_t kTlsBatchBytes = 8 * TlsStream::kRecordBytes;
// One write_now() ends after so much, so that a long reply to a fast client delays no heartbeat.
constexpr size_t kTlsWriteBytes = 8 * kTlsBatchBytes;

// Shared by all connections of a thread, which therefore hold no buffers while they keep up. Each
// is free again before any event is called.
struct TlsBuffers {
  std::array<char, 64 * 1024> received;
  std::string record;   // short pieces, gathered
  std::string sending;  // ciphertext
};

TlsBuffers& tls_buffers() {
  thread_local const auto kBuffers = std::make_unique<TlsBuffers>();
  return *kBuffers;
}

// Encrypts `bytes` of the pieces, from `skip` on, into as few records as possible.
bool encrypt_pieces(TlsStream& stream, std::span<const std::string_view> pieces, size_t skip,
                    size_t bytes, std::string& out) {
  std::string& record = tls_buffers().record;
  record.clear();
  for (std::string_view piece : pieces) {
    const size_t skipped = std::min(skip, piece.size());
    skip -= skipped;
    piece = piece.substr(skipped, bytes);
    while (!piece.empty()) {
      size_t step = piece.size() == bytes ? bytes : piece.size() & ~(TlsStream::kRecordBytes - 1);
      if (record.empty() && step > 0) {
        if (!stream.write(piece.substr(0, step), out)) return false;
      } else {
        step = std::min(piece.size(), TlsStream::kRecordBytes - record.size());
        record.append(piece.substr(0, step));
        if (record.size() == TlsStream::kRecordBytes || step == bytes) {
          if (!stream.write(record, out)) return false;
          record.clear();
        }
      }
      piece.remove_prefix(step);
      bytes -= step;
    }
  }
  return true;
}

class TlsTransport final : public Transport, private TransportEvents {
 public:
  TlsTransport(uv_loop_t* loop, std::shared_ptr<TlsStream> stream, TransportEvents& events);

  absl::Status accept(int socket) override;
  absl::Status connect(const sockaddr_storage& address, const std::string& source) override {
    return socket_.connect(address, source);
  }
  void shut_down() override;
  void close() override;
  int release() override;

  absl::Status start_reading() override;
  void stop_reading() override;
  Transfer read_now(std::span<char> room) override;

  Transfer write_now(std::string_view bytes) override { return write_now({&bytes, 1}); }
  Transfer write_now(std::span<const std::string_view> pieces) override;
  bool write_later(std::string_view bytes) override;
  void wait_for_room() override { socket_.wait_for_room(); }
  size_t owed_bytes() const override { return owed_bytes_; }
  size_t held_bytes() const override { return unsent_.size() + socket_.held_bytes(); }
  size_t unconfirmed_bytes() const override { return unsent_.size() + socket_.unconfirmed_bytes(); }

  SocketAddresses addresses() const override { return socket_.addresses(); }
  int descriptor() const override { return socket_.descriptor(); }
  void probe_when_idle(int seconds) override { socket_.probe_when_idle(seconds); }
  void end_when_machine_is_silent() override { socket_.end_when_machine_is_silent(); }
  Readiness readiness(int events) const override;

 private:
  // The socket's events.
  std::span<char> input_room() override;
  void received(Transfer transfer) override;
  void connected(const absl::Status& status) override;
  void write_finished(bool succeeded) override;
  void has_room() override { events_.has_room(); }
  void closed() override;

  void shake_hands();
  bool has_input() const { return !socket_end_.done() || stream_->has_input(); }
  void deliver();
  void deliver_soon();
  Transfer send_unsent();
  void send_own_records();
  bool give_unsent_to_socket();
  void say_goodbye();
  void close_own_handle();

  TransportEvents& events_;
  Transport& socket_;
  const std::shared_ptr<TlsStream> stream_;
  uv_idle_t delivering_;  // active while there is input of which the socket would not tell
  int open_handles_ = 2;
  bool established_ = false;
  bool reading_ = false;
  bool released_ = false;
  Transfer socket_end_;  // kDone until the socket has reported its end or an error
  // Ciphertext that the socket has not taken. What is encrypted cannot be taken back, but the
  // caller must not think it sent. So `owed_bytes_` of its plaintext count as not taken until all
  // of this has left: the caller offers them again, and they are skipped.
  std::string unsent_;
  size_t owed_bytes_ = 0;
  bool socket_writes_ = false;  // the socket's write_later() is under way
  bool caller_waits_ = false;   // for write_finished()
};

TlsTransport::TlsTransport(uv_loop_t* loop, std::shared_ptr<TlsStream> stream,
                           TransportEvents& events)
    : events_(events),
      socket_(make_socket_transport(loop, SocketKind::kTcp, *this)),
      stream_(std::move(stream)) {
  uv_idle_init(loop, &delivering_);
  delivering_.data = this;
}

absl::Status TlsTransport::accept(int socket) {
  absl::Status status = socket_.accept(socket);
  established_ = status.ok();
  return status;
}

void TlsTransport::connected(const absl::Status& status) {
  const absl::Status reading = status.ok() ? socket_.start_reading() : status;
  if (!reading.ok()) return events_.connected(reading);
  shake_hands();
}

void TlsTransport::shake_hands() {
  const auto result =
      socket_end_.done() ? stream_->handshake(unsent_) : TlsStream::Handshake::kFailed;
  send_own_records();
  if (result == TlsStream::Handshake::kNeedsInput) return;
  socket_.stop_reading();
  established_ = result == TlsStream::Handshake::kDone;
  if (established_) return events_.connected(absl::OkStatus());
  const char* reason = socket_end_.done() ? stream_->error() : "it closed the connection";
  events_.connected(absl::UnavailableError(base::concat("the TLS handshake failed: ", reason)));
}

void TlsTransport::say_goodbye() {
  if (!std::exchange(established_, false) || socket_writes_ || !unsent_.empty()) return;
  stream_->end_output(unsent_);
  send_unsent();
}

void TlsTransport::shut_down() {
  say_goodbye();
  socket_.shut_down();
}

void TlsTransport::close() {
  say_goodbye();
  close_own_handle();
  socket_.close();
}

// Input that has been read stays in the stream.
int TlsTransport::release() {
  if (!unsent_.empty() || owed_bytes_ > 0 || socket_writes_ || !socket_end_.done()) return -1;
  const int descriptor = socket_.release();
  if (descriptor < 0) return -1;
  released_ = true;
  --open_handles_;
  close_own_handle();
  return descriptor;
}

void TlsTransport::close_own_handle() {
  reading_ = false;
  uv_close(reinterpret_cast<uv_handle_t*>(&delivering_),
           [](uv_handle_t* handle) { static_cast<TlsTransport*>(handle->data)->closed(); });
}

void TlsTransport::closed() {
  if (--open_handles_ > 0) return;
  TransportEvents& events = events_;
  const bool released = released_;
  delete this;
  if (!released) events.closed();
}

// --- Reading.

absl::Status TlsTransport::start_reading() {
  reading_ = true;
  deliver_soon();
  return socket_end_.done() ? socket_.start_reading() : absl::OkStatus();
}

void TlsTransport::stop_reading() {
  reading_ = false;
  socket_.stop_reading();
}

// Nothing is read while input of an earlier read is left, so at most one read is ever held.
std::span<char> TlsTransport::input_room() {
  if (stream_->has_input()) return {};
  return tls_buffers().received;
}

void TlsTransport::received(Transfer transfer) {
  if (transfer.done()) {
    stream_->feed({tls_buffers().received.data(), transfer.bytes});
  } else if (transfer.outcome != Transfer::Outcome::kNoRoom) {
    socket_end_ = transfer;
  }
  if (reading_) {
    deliver();
  } else {
    shake_hands();
  }
}

void TlsTransport::deliver() {
  while (reading_ && has_input()) {
    const std::span<char> room = events_.input_room();
    // Also without room it looks at the next record: that may be the end, which readiness() tells.
    Transfer input = room.empty() ? stream_->peek(unsent_) : stream_->read(room, unsent_);
    send_own_records();
    if (input.outcome == Transfer::Outcome::kNotNow) {
      if (socket_end_.done()) return;
      input = socket_end_;
    }
    if (room.empty()) {
      events_.received({Transfer::Outcome::kNoRoom, 0, ""});
      return deliver_soon();
    }
    if (!input.done()) stop_reading();
    events_.received(input);
  }
}

void TlsTransport::deliver_soon() {
  if (!reading_ || !has_input()) return;
  uv_idle_start(&delivering_, [](uv_idle_t* handle) {
    uv_idle_stop(handle);
    static_cast<TlsTransport*>(handle->data)->deliver();
  });
}

Transfer TlsTransport::read_now(std::span<char> room) {
  if (room.empty()) return {Transfer::Outcome::kNoRoom, 0, ""};
  Transfer input = stream_->read(room, unsent_);
  if (input.outcome == Transfer::Outcome::kNotNow) {
    input = socket_end_.done() ? socket_.read_now(tls_buffers().received) : socket_end_;
    if (input.done()) {
      stream_->feed({tls_buffers().received.data(), input.bytes});
      input = stream_->read(room, unsent_);
    }
  }
  send_own_records();
  deliver_soon();
  return input;
}

Readiness TlsTransport::readiness(int events) const {
  Readiness readiness = socket_.readiness(events);
  readiness.readable |= has_input();
  readiness.input_ended |= stream_->input_ended() || !socket_end_.done();
  return readiness;
}

// --- Writing.

// kDone: nothing is left.
Transfer TlsTransport::send_unsent() {
  if (socket_writes_) return {Transfer::Outcome::kNotNow, 0, ""};
  if (unsent_.empty()) return {};
  const Transfer sent = socket_.write_now(unsent_);
  if (!sent.done()) return sent;
  unsent_.erase(0, sent.bytes);
  if (!unsent_.empty()) return {Transfer::Outcome::kNotNow, 0, ""};
  base::clear_and_free(unsent_);
  return sent;
}

// Those of the handshake, and alerts. Behind bytes of the caller they leave with those.
void TlsTransport::send_own_records() {
  if (unsent_.empty() || owed_bytes_ > 0 || socket_writes_) return;
  if (send_unsent().outcome == Transfer::Outcome::kNotNow) give_unsent_to_socket();
}

bool TlsTransport::give_unsent_to_socket() {
  socket_writes_ = socket_.write_later(unsent_);
  base::clear_and_free(unsent_);
  return socket_writes_;
}

Transfer TlsTransport::write_now(std::span<const std::string_view> pieces) {
  size_t offered = 0;
  for (const std::string_view piece : pieces) offered += piece.size();
  if (offered < owed_bytes_) return {Transfer::Outcome::kFailed, 0, "a write was abandoned"};
  Transfer last = send_unsent();
  if (!last.done()) return last;
  size_t taken = std::exchange(owed_bytes_, 0);
  std::string& sending = tls_buffers().sending;
  while (taken < std::min(offered, kTlsWriteBytes)) {
    size_t batch = std::min(offered - taken, kTlsBatchBytes);
    // What the socket does not take stays here, for each of many clients that get the same.
    if (batch > TlsStream::kRecordBytes) {
      const size_t room = room_in_socket(descriptor()) & ~(TlsStream::kRecordBytes - 1);
      batch = std::clamp(room, TlsStream::kRecordBytes, batch);
    }
    sending.clear();
    if (!encrypt_pieces(*stream_, pieces, taken, batch, sending)) {
      last = {Transfer::Outcome::kFailed, 0, stream_->error()};
      break;
    }
    last = socket_.write_now(sending);
    if (last.bytes < sending.size()) {  // after an error too: the next call meets it again
      unsent_.assign(sending, last.bytes);
      owed_bytes_ = batch;
      if (last.done()) last = {Transfer::Outcome::kNotNow, 0, ""};
      break;
    }
    taken += batch;
  }
  return taken > 0 ? Transfer{Transfer::Outcome::kDone, static_cast<uint32_t>(taken), ""} : last;
}

bool TlsTransport::write_later(std::string_view bytes) {
  CHECK(!caller_waits_);
  if (bytes.size() < owed_bytes_) return false;
  bytes.remove_prefix(std::exchange(owed_bytes_, 0));
  if (!bytes.empty() && !stream_->write(bytes, unsent_)) return false;
  caller_waits_ = socket_writes_ || give_unsent_to_socket();
  return caller_waits_;
}

void TlsTransport::write_finished(bool succeeded) {
  socket_writes_ = false;
  if (succeeded && !unsent_.empty()) {
    succeeded = give_unsent_to_socket();
    if (succeeded) return;
  }
  if (std::exchange(caller_waits_, false)) events_.write_finished(succeeded);
}

}  // namespace

Transport& make_tls_transport(uv_loop_t* loop, std::shared_ptr<TlsStream> stream,
                              TransportEvents& events) {
  return *new TlsTransport(loop, std::move(stream), events);
}

}  // namespace kvorum::server
