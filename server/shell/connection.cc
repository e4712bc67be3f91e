#include "server/shell/connection.h"

#include <linux/sockios.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>

#include "base/check.h"
#include "base/text.h"
#include "server/cluster/cluster_adapter.h"
#include "server/cluster/forwarding/forwarding.h"
#include "server/shell/address.h"
#include "server/shell/dead_peer.h"
#include "server/shell/server.h"

namespace kvorum::server {

namespace {

// How much one read asks for. All of it is executed before the next connection's turn, so this also
// decides how fairly clients share the server.
constexpr size_t kReadBytes = 16 * 1024;
// The same for another node, which sends its log.
constexpr size_t kPeerReadBytes = 64 * 1024;
// While a session waits, no more input than this is read from its client. The rest stays in the
// socket.
constexpr size_t kReadAheadBytes = 1 << 20;
// At most this much is copied into one write request when the socket is full.
constexpr size_t kWriteBytes = 1 << 20;

// A client that has closed its half of the connection and waits for replies is probed after this
// many idle seconds.
constexpr int kHalfClosedProbeS = 10;

bool is_between_nodes(resp::Arguments arguments) {
  return base::equal_ignoring_case(arguments[0], "replconf");
}

// The first command of another node. Anything else comes from a client.
bool is_peer_hello(resp::Arguments arguments) {
  return is_between_nodes(arguments) && arguments.size() >= 2 &&
         base::equal_ignoring_case(arguments[1], "hello");
}

}  // namespace

Connection::Connection(Server& server, bool unix_socket)
    : server_(server), parser_(resp::kUnauthenticatedLimits) {
  if (unix_socket) {
    CHECK_EQ(uv_pipe_init(server.loop(), &handle_.pipe, 0), 0);
  } else {
    CHECK_EQ(uv_tcp_init(server.loop(), &handle_.tcp), 0);
  }
  stream()->data = this;
  write_request_.data = this;
}

void Connection::open(Server& server, int socket, bool unix_socket) {
  auto* connection = new Connection(server, unix_socket);
  const int error = unix_socket ? uv_pipe_open(&connection->handle_.pipe, socket)
                                : uv_tcp_open(&connection->handle_.tcp, socket);
  if (error != 0) ::close(socket);
  if (error == 0 && connection->open_session(unix_socket)) {
    connection->start_reading();
  } else {
    connection->close();
  }
}

bool Connection::open_session(bool unix_socket) {
  const SocketAddresses addresses = socket_addresses(stream(), unix_socket);
  refusal_ = server_.refusal(addresses.loopback);
  if (!refusal_.empty() && !server_.make_room_for_peer()) {
    ++server_.node().statistics().connections_rejected;
    refuse(refusal_);
    return false;
  }
  configure_socket();
  session_ = &server_.node().connect();
  session_->address = addresses.peer;
  session_->local_address = addresses.local;
  session_->loopback = addresses.loopback;
  session_->unix_socket = unix_socket;
  session_->host_tag = reinterpret_cast<uintptr_t>(this);
  uv_os_fd_t descriptor = -1;
  if (uv_fileno(reinterpret_cast<uv_handle_t*>(stream()), &descriptor) == 0) {
    session_->file_descriptor = descriptor;
  }
  set_standing(refusal_.empty() ? Standing::kClient : Standing::kUnproven);
  update_limits();
  return true;
}

void Connection::set_standing(Standing standing) {
  server_.standing_changed(*this, standing);
  standing_ = standing;
}

// How much a connection may send depends on whether it has authenticated, and whether it is another
// node.
void Connection::update_limits() {
  const bool peer = session_->peer != storage::NodeId{0};
  const bool trusted = session_->authenticated && standing_ != Standing::kUnproven;
  if (peer ? standing_ == Standing::kPeer : trusted == trusted_limits_) return;
  if (peer) {
    set_standing(Standing::kPeer);
    end_when_machine_is_silent(stream());
  }
  trusted_limits_ = trusted;
  parser_.set_limits(peer      ? server_.peer_limits()
                     : trusted ? server_.client_limits()
                               : resp::kUnauthenticatedLimits);
}

void Connection::refuse_unproven() {
  ++server_.node().statistics().connections_rejected;
  refuse(refusal_);
  session_->close_now();
}

void Connection::refuse(std::string_view error) {
  uv_buf_t buffer =
      uv_buf_init(const_cast<char*>(error.data()), static_cast<unsigned>(error.size()));
  uv_try_write(stream(), &buffer, 1);  // best effort: the connection closes either way
}

void Connection::configure_socket() {
  if (stream()->type != UV_TCP) return;
  uv_tcp_nodelay(&handle_.tcp, 1);
  const int64_t keepalive_s = server_.options().tcp_keepalive_s;
  if (keepalive_s > 0) probe_when_idle(stream(), static_cast<int>(keepalive_s));
}

void Connection::start_reading() {
  if (reading_ || closing_ || input_ended_ || held_input_ != nullptr) return;
  reading_ = true;
  const int result = uv_read_start(
      stream(),
      [](uv_handle_t* handle, size_t, uv_buf_t* buffer) {
        auto* self = static_cast<Connection*>(handle->data);
        if (self->command_waits_) {
          *buffer = uv_buf_init(nullptr, 0);
          return;
        }
        const std::span<char> room =
            self->parser_.reserve(self->standing_ == Standing::kPeer ? kPeerReadBytes : kReadBytes);
        *buffer = uv_buf_init(room.data(),
                              static_cast<unsigned>(std::min<size_t>(room.size(), 1u << 30)));
      },
      [](uv_stream_t* handle, ssize_t bytes, const uv_buf_t*) {
        static_cast<Connection*>(handle->data)->read_finished(bytes);
      });
  if (result != 0) close();
}

void Connection::stop_reading() {
  if (!reading_) return;
  reading_ = false;
  uv_read_stop(stream());
}

void Connection::read_finished(ssize_t bytes) {
  if (bytes == 0) return;
  if (command_waits_) {
    // More input could move the arguments of the command that waits, so reading stops. Not before
    // there is input: most clients send nothing while they wait, and to stop and start reading
    // costs more system calls than the command itself.
    stop_reading();
    close_if_waiter_left();
    return;
  }
  if (bytes == UV_ENOBUFS) {
    server_.log_client(LogLevel::kWarning, *session_, "closed: its query buffer is full");
    close();
    return;
  }
  if (bytes < 0 && standing_ == Standing::kClient) {
    if (bytes != UV_EOF) client_is_gone();
    end_input();
    return;
  }
  if (bytes < 0) {
    close();
    return;
  }
  server_.count_input(static_cast<size_t>(bytes));
  parser_.commit(static_cast<size_t>(bytes));
  ++session_->inputs;
  server_.node().refresh_clock();
  session_->last_interaction_us = server_.node().clock().monotonic_us();
  if (standing_ != Standing::kPeer && server_.turn_is_long()) {
    deferred_ = true;
    stop_reading();
    server_.defer(*this);
    return;
  }
  execute_buffered();
  if (!closing_) flush();
}

// A client may close its half of the connection when it has sent everything, as `nc -N` does, and
// still wait for replies. One that has closed the connection altogether looks the same, until
// something is sent to it.
void Connection::end_input() {
  input_ended_ = true;
  stop_reading();
  probe_when_idle(stream(), kHalfClosedProbeS);
  close_when_answered();
}

// A client that closes without reading its replies resets the connection. Through a follower its
// commands take several steps, and would otherwise be dropped half-way.
void Connection::client_is_gone() {
  gone_ = true;
  if (standing_ != Standing::kClient) session_->close_now();
  session_->make_ready();
}

// As in Redis, nobody waits for WAIT or the end of a CLIENT PAUSE on behalf of a client that is
// gone. A wait for a key is ended with more care (end_wait_for_key).
bool Connection::waits_without_end() const {
  Node& node = server_.node();
  const bool paused =
      node.client_pause().mode(node.clock().monotonic_us()) != ClientPause::Mode::kNone;
  return !session_->awaits_key() &&
         (node.waits().counts_as_blocked(*session_) || (paused && session_->forwarded != 0));
}

void Connection::close_when_answered() {
  if (session_->awaits_key()) end_wait_for_key();
  // A ready session may have commands that waited and are executed only now.
  if (closing_ || deferred_ || command_waits_ || session_->ready() || session_->waits() ||
      session_->forwarded != 0) {
    return;
  }
  session_->close_when_sent();
  flush();
}

// While nothing is read, the end of the input is not seen either. An element must not go to a
// client that has left.
void Connection::close_if_waiter_left() {
  if (reading_ || session_->closing() || !session_->awaits_key()) return;
  pollfd socket = {session_->file_descriptor, POLLRDHUP, 0};
  if (::poll(&socket, 1, 0) > 0) end_wait_for_key();
}

void Connection::end_wait_for_key() {
  if (session_->closing()) return;
  if (!session_->awaits_key_here()) {
    return forwarding_of(server_.node()).forwarder().input_ended(*session_);
  }
  session_->close_when_sent();  // the replies of earlier commands
  session_->make_ready();
}

void Connection::look_after_input() {
  close_if_waiter_left();
  if (!input_ended_ && !gone_) return;
  pollfd socket = {session_->file_descriptor, 0, 0};
  // There was an error, or both sides are closed.
  if (::poll(&socket, 1, 0) > 0) client_is_gone();
  session_->make_ready();
}

void Connection::execute_buffered() {
  Node& node = server_.node();
  served_by_loop_ = true;
  while (session_->open()) {
    if (!std::exchange(command_waits_, false)) {
      const resp::Parser::Result result = parser_.next();
      if (result == resp::Parser::Result::kNeedMore) break;
      if (result == resp::Parser::Result::kError) {
        // The parser goes on returning this error, so protocol_error() can be called again later.
        if (node.protocol_error(*session_, parser_.error()) == Execution::kDone) {
          server_.log_client(LogLevel::kDebug, *session_, parser_.error());
        }
        break;
      }
      if (is_http(parser_.arguments())) {
        session_->close_now();
        break;
      }
      if (foreseen_ > 0) --foreseen_;
      if (foreseen_ == 0 && parser_.buffered_bytes() > 0) look_ahead();
    } else if (foreseen_ > 0) {
      look_ahead();  // other connections have used the caches since
    }
    if (standing_ == Standing::kUnproven && !is_peer_hello(parser_.arguments())) {
      refuse_unproven();
      break;
    }
    if (standing_ == Standing::kPeer && !is_between_nodes(parser_.arguments())) {
      server_.log_client(LogLevel::kWarning, *session_,
                         "closed: another node sent a client's command");
      node.protocol_error(*session_, "Protocol error: a node says nothing but REPLCONF");
      break;
    }
    update_figures();
    if (node.execute(*session_, parser_.arguments()) == Execution::kComeAgain) {
      command_waits_ = true;
      break;
    }
    update_limits();
  }
  if (!session_->open() && parser_.buffered_bytes() > kReadAheadBytes) stop_reading();
}

// With more data than fits the processor's caches, a command spends most of its time waiting for
// memory. Prefetching the keys of a pipeline lets its commands wait at the same time, not one after
// the other.
void Connection::look_ahead() {
  if (standing_ != Standing::kClient) return;
  std::array<std::string_view, storage::Keyspace::kMaxPrefetched> keys;
  foreseen_ = parser_.look_ahead(keys);
  server_.node().keyspace().prefetch(session_->database, {keys.data(), foreseen_});
}

bool Connection::is_http(resp::Arguments arguments) {
  if (!base::equal_ignoring_case(arguments[0], "post") &&
      !base::equal_ignoring_case(arguments[0], "host:")) {
    return false;
  }
  server_.log_cross_protocol(*session_);
  return true;
}

void Connection::handle_ready() {
  session_->looked_at();
  if (closing_) return;
  if (held_input_ != nullptr) execute_held_input();
  if (!deferred_ && session_->open() && (command_waits_ || parser_.buffered_bytes() > 0)) {
    execute_buffered();
  }
  if (gone_ && waits_without_end()) session_->close_now();
  flush();
  if (closing_) return;
  if (input_ended_) {
    close_when_answered();
  } else if (!deferred_ && !command_waits_ && !session_->closing()) {
    start_reading();
  } else {
    close_if_waiter_left();
  }
}

void Connection::handle_deferred() {
  deferred_ = false;
  server_.node().refresh_clock();
  handle_ready();
}

void Connection::flush() {
  if (session_->state() == SessionState::kClosed) {
    close();
    return;
  }
  OutputQueue& output = session_->output;
  while (!gone_ && !write_out_ && !output.sendable().empty()) {
    const std::string_view bytes = output.sendable();
    uv_buf_t buffer = uv_buf_init(const_cast<char*>(bytes.data()),
                                  static_cast<unsigned>(std::min<size_t>(bytes.size(), 1u << 30)));
    const int sent = uv_try_write(stream(), &buffer, 1);
    if (sent == UV_EAGAIN) {
      queue_write();
      return;
    }
    if (sent < 0) {
      client_is_gone();
      break;
    }
    server_.count_output(static_cast<size_t>(sent));
    output.sent(static_cast<size_t>(sent));
    if (!session_->subscribed())
      session_->last_interaction_us = server_.node().clock().monotonic_us();
  }
  if (gone_) output.sent(output.sendable().size());
  if (session_->closing() && !write_out_ && (gone_ || output.size() == 0)) close();
}

void Connection::queue_write() {
  writing_.assign(session_->output.sendable().substr(0, kWriteBytes));
  session_->output.sent(writing_.size());
  uv_buf_t buffer = uv_buf_init(writing_.data(), static_cast<unsigned>(writing_.size()));
  write_out_ = true;
  const int result =
      uv_write(&write_request_, stream(), &buffer, 1, [](uv_write_t* request, int status) {
        static_cast<Connection*>(request->data)->write_finished(status);
      });
  if (result == 0) return;
  write_out_ = false;
  client_is_gone();
}

void Connection::write_finished(int status) {
  write_out_ = false;
  if (closing_) return;
  if (status != 0) return client_is_gone();
  server_.count_output(writing_.size());
  session_->last_interaction_us = server_.node().clock().monotonic_us();
  flush();
  if (!write_out_) std::string().swap(writing_);
}

void Connection::close() {
  if (closing_) return;
  if (server_.script_busy()) {
    if (served_by_loop_) return close_after_script();
    parser_.discard_input();  // this object lives until the loop turns again
  }
  closing_ = true;
  if (session_ != nullptr) {
    set_standing(Standing::kNone);
    server_.connection_closed(*this);
    server_.node().disconnect(*session_);
    session_ = nullptr;
  }
  uv_close(reinterpret_cast<uv_handle_t*>(stream()),
           [](uv_handle_t* handle) { delete static_cast<Connection*>(handle->data); });
}

bool Connection::idle_since(int64_t monotonic_us) const {
  // With a write under way, it is the client that does not read.
  if (session_->output.size() > 0 && !write_out_) return false;
  return session_->last_interaction_us < monotonic_us && !session_->waits() &&
         session_->forwarded == 0 && !session_->subscribed() && !session_->monitor &&
         standing_ != Standing::kPeer;
}

void Connection::release_memory() {
  if (parser_.buffered_bytes() == 0 && !command_waits_) parser_.release_memory();
}

size_t Connection::undelivered_bytes() const {
  if (gone_ || standing_ != Standing::kClient) return 0;
  int in_socket = 0;
  // A Unix socket keeps what was sent for its reader, whatever happens to this side.
  if (!session_->unix_socket) ::ioctl(session_->file_descriptor, SIOCOUTQ, &in_socket);
  return (write_out_ ? writing_.size() : 0) + session_->output.sendable().size() +
         static_cast<size_t>(in_socket);
}

void Connection::discard_socket_input() {
  std::array<char, kReadBytes> ignored;
  // A client that never stops sending must not keep the node from stopping.
  for (int reads = 0; reads < 1024; ++reads) {
    if (::recv(session_->file_descriptor, ignored.data(), ignored.size(), MSG_DONTWAIT) <= 0)
      return;
  }
}

void Connection::update_figures() {
  session_->query_buffer_bytes = parser_.buffered_bytes();
  session_->query_buffer_free_bytes = parser_.held_bytes() - parser_.buffered_bytes();
  session_->argument_bytes = parser_.command_bytes();
}

}  // namespace kvorum::server
