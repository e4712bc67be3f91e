#include "server/shell/net/socket_transport.h"

#include <fcntl.h>
#include <linux/sock_diag.h>
#include <linux/sockios.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <memory>
#include <string>
#include <utility>

#include "base/buffers.h"
#include "base/check.h"
#include "server/shell/net/dead_peer.h"

namespace kvorum::server {

namespace {

// libuv counts the bytes of one call in an int.
constexpr size_t kMaxTransferBytes = size_t{1} << 30;

uv_buf_t as_buffer(std::string_view bytes) {
  uv_buf_t buffer;
  buffer.base = const_cast<char*>(bytes.data());  // libuv has one type for reading and writing
  buffer.len = std::min(bytes.size(), kMaxTransferBytes);
  return buffer;
}

// `result`: a number of bytes, or libuv's error.
Transfer as_transfer(ssize_t result) {
  using Outcome = Transfer::Outcome;
  if (result > 0) return {Outcome::kDone, static_cast<uint32_t>(result), ""};
  if (result == 0 || result == UV_EAGAIN) return {Outcome::kNotNow, 0, ""};
  if (result == UV_EOF) return {Outcome::kEnded, 0, ""};
  return {result == UV_ECONNRESET ? Outcome::kReset : Outcome::kFailed, 0,
          uv_strerror(static_cast<int>(result))};
}

absl::Status as_status(int error) {
  return error == 0 ? absl::OkStatus() : absl::UnavailableError(uv_strerror(error));
}

class SocketTransport final : public Transport {
 public:
  SocketTransport(uv_loop_t* loop, SocketKind kind, TransportEvents& events);

  absl::Status accept(int socket) override;
  absl::Status connect(const sockaddr_storage& address, const std::string& source) override;
  void shut_down() override { ::shutdown(descriptor_, SHUT_RDWR); }
  void close() override;
  int release() override;

  absl::Status start_reading() override;
  void stop_reading() override { uv_read_stop(&socket_.stream); }
  Transfer read_now(std::span<char> room) override;

  Transfer write_now(std::string_view bytes) override;
  Transfer write_now(std::span<const std::string_view> pieces) override;
  bool write_later(std::string_view bytes) override;
  void wait_for_room() override;
  size_t held_bytes() const override { return write_under_way_ ? writing_.size() : 0; }
  size_t unconfirmed_bytes() const override;

  SocketAddresses addresses() const override;
  int descriptor() const override { return descriptor_; }
  Readiness readiness(int events) const override;
  void probe_when_idle(int seconds) override { server::probe_when_idle(&socket_.stream, seconds); }
  void end_when_machine_is_silent() override {
    server::end_when_machine_is_silent(&socket_.stream);
  }

 private:
  // Only for connections opened by connect().
  struct Dialled {
    uv_connect_t request;
    // Reports when the socket has room. libuv allows one handle for a descriptor, so this one has a
    // duplicate.
    uv_poll_t room;
    int room_descriptor = -1;
    bool waits = false;  // for room
  };

  template <class Handle>
  static SocketTransport& of(Handle* handle) {
    return *static_cast<SocketTransport*>(handle->data);
  }
  void finish_connect(int error);
  int watch_room();
  void finish_write(int error);

  TransportEvents& events_;
  union {
    uv_handle_t handle;
    uv_stream_t stream;
    uv_tcp_t tcp;
    uv_pipe_t pipe;
  } socket_;
  const SocketKind kind_;
  int descriptor_ = -1;
  int open_handles_ = 1;
  bool closing_ = false;
  bool released_ = false;
  bool write_under_way_ = false;
  std::string writing_;  // the bytes of write_later()
  uv_write_t write_request_;
  std::unique_ptr<Dialled> dialled_;
};

SocketTransport::SocketTransport(uv_loop_t* loop, SocketKind kind, TransportEvents& events)
    : events_(events), kind_(kind) {
  if (kind == SocketKind::kUnix) {
    CHECK_EQ(uv_pipe_init(loop, &socket_.pipe, 0), 0);
  } else {
    CHECK_EQ(uv_tcp_init(loop, &socket_.tcp), 0);
  }
  socket_.handle.data = write_request_.data = this;
}

absl::Status SocketTransport::accept(int socket) {
  const int error = kind_ == SocketKind::kUnix ? uv_pipe_open(&socket_.pipe, socket)
                                               : uv_tcp_open(&socket_.tcp, socket);
  if (error != 0) {
    ::close(socket);
    return as_status(error);
  }
  descriptor_ = socket;
  if (kind_ == SocketKind::kTcp) uv_tcp_nodelay(&socket_.tcp, 1);
  return absl::OkStatus();
}

absl::Status SocketTransport::connect(const sockaddr_storage& address, const std::string& source) {
  CHECK(kind_ == SocketKind::kTcp);
  sockaddr_storage local{};
  const int unusable =
      address.ss_family == AF_INET
          ? uv_ip4_addr(source.c_str(), 0, reinterpret_cast<sockaddr_in*>(&local))
          : uv_ip6_addr(source.c_str(), 0, reinterpret_cast<sockaddr_in6*>(&local));
  if (unusable == 0) uv_tcp_bind(&socket_.tcp, reinterpret_cast<const sockaddr*>(&local), 0);
  dialled_ = std::make_unique<Dialled>();
  dialled_->request.data = this;
  return as_status(
      uv_tcp_connect(&dialled_->request, &socket_.tcp, reinterpret_cast<const sockaddr*>(&address),
                     [](uv_connect_t* request, int error) { of(request).finish_connect(error); }));
}

void SocketTransport::finish_connect(int error) {
  if (closing_) return;
  if (error == 0) error = uv_fileno(&socket_.handle, &descriptor_);
  if (error == 0) error = watch_room();
  if (error == 0) uv_tcp_nodelay(&socket_.tcp, 1);
  events_.connected(as_status(error));
}

// 0, or libuv's error.
int SocketTransport::watch_room() {
  dialled_->room_descriptor = fcntl(descriptor_, F_DUPFD_CLOEXEC, 0);
  if (dialled_->room_descriptor < 0) return uv_translate_sys_error(errno);
  const int error = uv_poll_init(socket_.handle.loop, &dialled_->room, dialled_->room_descriptor);
  if (error != 0) return error;
  dialled_->room.data = this;
  ++open_handles_;
  return 0;
}

void SocketTransport::close() {
  closing_ = true;
  const auto closed = [](uv_handle_t* handle) {
    SocketTransport& self = of(handle);
    if (--self.open_handles_ > 0) return;
    TransportEvents& events = self.events_;
    const bool released = self.released_;
    delete &self;
    if (!released) events.closed();
  };
  if (open_handles_ > 1) uv_close(reinterpret_cast<uv_handle_t*>(&dialled_->room), closed);
  if (dialled_ != nullptr && dialled_->room_descriptor >= 0) ::close(dialled_->room_descriptor);
  uv_close(&socket_.handle, closed);
  descriptor_ = -1;
}

// libuv cannot give up a descriptor without closing it.
int SocketTransport::release() {
  const int duplicate = write_under_way_ ? -1 : fcntl(descriptor_, F_DUPFD_CLOEXEC, 0);
  released_ = duplicate >= 0;
  if (released_) close();
  return duplicate;
}

absl::Status SocketTransport::start_reading() {
  return as_status(uv_read_start(
      &socket_.stream,
      [](uv_handle_t* handle, size_t, uv_buf_t* buffer) {
        const std::span<char> room = of(handle).events_.input_room();
        *buffer = as_buffer({room.data(), room.size()});
      },
      [](uv_stream_t* stream, ssize_t result, const uv_buf_t*) {
        if (result == 0) return;
        of(stream).events_.received(result == UV_ENOBUFS
                                        ? Transfer{Transfer::Outcome::kNoRoom, 0, ""}
                                        : as_transfer(result));
      }));
}

Transfer SocketTransport::read_now(std::span<char> room) {
  const ssize_t bytes =
      ::recv(descriptor_, room.data(), std::min(room.size(), kMaxTransferBytes), MSG_DONTWAIT);
  if (bytes > 0) return as_transfer(bytes);
  return as_transfer(bytes == 0 ? int{UV_EOF} : uv_translate_sys_error(errno));
}

Readiness SocketTransport::readiness(int events) const {
  return {.readable = events != 0,
          .input_ended = (events & POLLRDHUP) != 0,
          .broken = (events & (POLLERR | POLLHUP | POLLNVAL)) != 0};
}

Transfer SocketTransport::write_now(std::string_view bytes) {
  const uv_buf_t buffer = as_buffer(bytes);
  return as_transfer(uv_try_write(&socket_.stream, &buffer, 1));
}

Transfer SocketTransport::write_now(std::span<const std::string_view> pieces) {
  CHECK(!pieces.empty() && pieces.size() <= kMaxPieces);
  std::array<uv_buf_t, kMaxPieces> buffers;
  unsigned count = 0;
  for (const std::string_view piece : pieces) {
    buffers[count++] = as_buffer(piece);
    if (piece.size() > kMaxTransferBytes) break;  // nothing may follow a piece that was cut
  }
  return as_transfer(uv_try_write(&socket_.stream, buffers.data(), count));
}

bool SocketTransport::write_later(std::string_view bytes) {
  CHECK(!write_under_way_ && bytes.size() <= kMaxTransferBytes);
  writing_.assign(bytes);
  const uv_buf_t buffer = as_buffer(writing_);
  const auto finished = [](uv_write_t* request, int error) { of(request).finish_write(error); };
  write_under_way_ = uv_write(&write_request_, &socket_.stream, &buffer, 1, finished) == 0;
  return write_under_way_;
}

void SocketTransport::finish_write(int error) {
  write_under_way_ = false;
  if (closing_) return;
  events_.write_finished(error == 0);
  // A long reply uses the same memory for all of its parts.
  if (!write_under_way_) base::clear_and_free(writing_);
}

void SocketTransport::wait_for_room() {
  if (std::exchange(dialled_->waits, true)) return;
  uv_poll_start(&dialled_->room, UV_WRITABLE, [](uv_poll_t* handle, int, int) {
    uv_poll_stop(handle);
    of(handle).dialled_->waits = false;
    of(handle).events_.has_room();
  });
}

size_t SocketTransport::unconfirmed_bytes() const {
  return held_bytes() + unconfirmed_in_socket(descriptor_, kind_);
}

SocketAddresses SocketTransport::addresses() const {
  return socket_addresses(&socket_.stream, kind_ == SocketKind::kUnix);
}

}  // namespace

Transport& make_socket_transport(uv_loop_t* loop, SocketKind kind, TransportEvents& events) {
  return *new SocketTransport(loop, kind, events);
}

size_t room_in_socket(int descriptor) {
  std::array<uint32_t, SK_MEMINFO_VARS> memory{};
  socklen_t size = sizeof(memory);
  ::getsockopt(descriptor, SOL_SOCKET, SO_MEMINFO, memory.data(), &size);
  return memory[SK_MEMINFO_SNDBUF] -
         std::min(memory[SK_MEMINFO_SNDBUF], memory[SK_MEMINFO_WMEM_QUEUED]);
}

size_t unconfirmed_in_socket(int descriptor, SocketKind kind) {
  int bytes = 0;
  // A Unix socket keeps what was sent for its reader, whatever happens to this side.
  if (kind == SocketKind::kTcp) ::ioctl(descriptor, SIOCOUTQ, &bytes);
  return static_cast<size_t>(bytes);
}

}  // namespace kvorum::server
