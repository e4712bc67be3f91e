#include "server/shell/peer_connection.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "server/engine/options/cluster_options.h"
#include "server/shell/dead_peer.h"

namespace kvorum::server {

using storage::NodeId;

namespace {

// How many pieces one system call gets.
constexpr size_t kPiecesPerWrite = 128;
// In one turn of the loop, a peer whose socket takes everything may send more this many times. Then
// the others get their turn.
constexpr int kRoundsPerTurn = 8;

uv_handle_t* as_handle(uv_tcp_t* tcp) { return reinterpret_cast<uv_handle_t*>(tcp); }
uv_stream_t* as_stream(uv_tcp_t* tcp) { return reinterpret_cast<uv_stream_t*>(tcp); }

// True if it was among them.
bool remove_address(NameLookups::Addresses& addresses, const sockaddr_storage& address) {
  return std::erase_if(addresses, [&](const sockaddr_storage& each) {
           return std::memcmp(&each, &address, sizeof(address)) == 0;
         }) > 0;
}

}  // namespace

// The data of one send(), as far as it has not been sent.
struct PeerConnections::Piece {
  std::string head;
  std::shared_ptr<const std::string> body;
  size_t done = 0;  // bytes of head and body that the socket has taken

  size_t size() const { return head.size() + (body ? body->size() : 0); }
  // The unsent rest, as one buffer or two.
  void append_to(std::vector<uv_buf_t>& buffers) const {
    const auto append = [&](std::string_view bytes) {
      if (bytes.empty()) return;
      buffers.push_back(
          uv_buf_init(const_cast<char*>(bytes.data()), static_cast<unsigned>(bytes.size())));
    };
    append(std::string_view(head).substr(std::min(done, head.size())));
    if (body) append(std::string_view(*body).substr(done - std::min(done, head.size())));
  }
};

// Deletes itself when its handles have been closed.
struct PeerConnections::Socket {
  uv_tcp_t tcp;
  uv_connect_t connect_request;
  // Reports when the socket has room, by a duplicate of its descriptor. With a write request of
  // libuv, the rest would only be sent in a turn of the loop, and never by flush_now().
  uv_poll_t room;
  int room_descriptor = -1;
  int handles = 1;
  PeerConnections* connections;
  Peer* peer;  // null: given up, being closed
  bool connected = false;
  bool waits = false;  // for room
  std::deque<Piece> pieces;
  size_t unsent = 0;

  // Adds the buffers of the first pieces; returns how many bytes they have.
  size_t gather(std::vector<uv_buf_t>& buffers) const {
    size_t bytes = 0;
    for (size_t i = 0; i < std::min(pieces.size(), kPiecesPerWrite); ++i) {
      pieces[i].append_to(buffers);
      bytes += pieces[i].size() - pieces[i].done;
    }
    return bytes;
  }
  void drop(size_t bytes) {
    unsent -= bytes;
    while (bytes > 0) {
      Piece& first = pieces.front();
      const size_t step = std::min(bytes, first.size() - first.done);
      first.done += step;
      bytes -= step;
      if (first.done == first.size()) pieces.pop_front();
    }
  }
  // 0, or libuv's error.
  int watch_room() {
    uv_os_fd_t descriptor = -1;
    if (const int error = uv_fileno(as_handle(&tcp), &descriptor); error != 0) return error;
    room_descriptor = fcntl(descriptor, F_DUPFD_CLOEXEC, 0);
    if (room_descriptor < 0) return uv_translate_sys_error(errno);
    if (const int error = uv_poll_init(tcp.loop, &room, room_descriptor); error != 0) return error;
    room.data = this;
    ++handles;
    return 0;
  }
  void abandon() {
    peer = nullptr;
    const auto closed = [](uv_handle_t* handle) {
      auto* self = static_cast<Socket*>(handle->data);
      if (--self->handles == 0) delete self;
    };
    if (handles > 1) uv_close(reinterpret_cast<uv_handle_t*>(&room), closed);
    if (room_descriptor >= 0) ::close(room_descriptor);
    uv_close(as_handle(&tcp), closed);
  }
};

struct PeerConnections::Peer {
  NodeId id{0};
  std::vector<sockaddr_storage> addresses;  // still to be tried, the last one first
  sockaddr_storage trying{};                // that of `socket`
  NameLookups* lookups = nullptr;           // null: its name is not being looked up
  size_t lookup = 0;
  Socket* socket = nullptr;
  bool took = false;  // peer_sent() has to be called
  bool failed = false;
  std::string reason;

  ~Peer() { release(); }
  void release() {
    if (lookups != nullptr) std::exchange(lookups, nullptr)->forget(lookup);
    if (socket != nullptr) std::exchange(socket, nullptr)->abandon();
  }
};

PeerConnections::PeerConnections(uv_loop_t* loop, PeerEvents& events, NameLookups::Resolver resolve)
    : loop_(loop), events_(events), resolve_(resolve) {}

PeerConnections::~PeerConnections() = default;

PeerConnections::Peer* PeerConnections::find(NodeId id) {
  const auto found = peers_.find(id);
  return found == peers_.end() ? nullptr : found->second.get();
}

void PeerConnections::dial(NodeId id, const std::string& address) {
  CHECK(find(id) == nullptr) << "peer " << id.value() << " is dialled already";
  Peer& peer = *(peers_[id] = std::make_unique<Peer>());
  peer.id = id;
  const std::optional<HostAndPort> where = split_address(address);
  if (!where) {
    fail(peer, base::concat("not an address: ", address));
    return;
  }
  sockaddr_storage numeric{};
  if (uv_ip4_addr(where->host.c_str(), where->port, reinterpret_cast<sockaddr_in*>(&numeric)) ==
          0 ||
      uv_ip6_addr(where->host.c_str(), where->port, reinterpret_cast<sockaddr_in6*>(&numeric)) ==
          0) {
    peer.addresses = {numeric};
    connect_next(peer);
  } else {
    look_up(peer, where->host, where->port);
  }
}

void PeerConnections::look_up(Peer& peer, const std::string& host, uint16_t port) {
  if (lookups_ == nullptr) lookups_ = std::make_unique<NameLookups>(loop_, resolve_);
  peer.lookups = lookups_.get();
  peer.lookup =
      lookups_->look_up(host, std::to_string(port),
                        [this, &peer](int error, const NameLookups::Addresses& addresses) {
                          peer.lookups = nullptr;
                          looked_up(peer, error, addresses);
                        });
}

void PeerConnections::looked_up(Peer& peer, int error, const NameLookups::Addresses& addresses) {
  if (error != 0) {
    fail(peer, base::concat("its name cannot be looked up: ", gai_strerror(error)));
    return;
  }
  peer.addresses = addresses;
  NameLookups::Addresses& silent = silent_[peer.id];
  for (const sockaddr_storage& address : std::exchange(silent, {})) {
    if (remove_address(peer.addresses, address)) silent.push_back(address);
  }
  peer.addresses.insert(peer.addresses.end(), silent.begin(), silent.end());
  std::reverse(peer.addresses.begin(), peer.addresses.end());
  connect_next(peer);
}

void PeerConnections::connect_next(Peer& peer) {
  if (peer.addresses.empty()) {
    fail(peer, "its name has no address");
    return;
  }
  const sockaddr_storage address = peer.trying = peer.addresses.back();
  peer.addresses.pop_back();
  auto* socket = peer.socket = new Socket();
  socket->connections = this;
  socket->peer = &peer;
  CHECK_EQ(uv_tcp_init(loop_, &socket->tcp), 0);
  socket->tcp.data = socket->connect_request.data = socket;
  const int error = uv_tcp_connect(&socket->connect_request, &socket->tcp,
                                   reinterpret_cast<const sockaddr*>(&address),
                                   [](uv_connect_t* request, int status) {
                                     auto* self = static_cast<Socket*>(request->data);
                                     if (self->peer != nullptr)
                                       self->connections->connected(*self, status);
                                   });
  if (error != 0) not_connected(peer, error);
}

void PeerConnections::not_connected(Peer& peer, int error) {
  if (peer.addresses.empty()) {
    fail(peer, uv_strerror(error));
    return;
  }
  std::exchange(peer.socket, nullptr)->abandon();
  connect_next(peer);
}

void PeerConnections::connected(Socket& socket, int status) {
  Peer& peer = *socket.peer;
  if (status == 0) status = socket.watch_room();
  if (status == 0) {
    uv_tcp_nodelay(&socket.tcp, 1);
    end_when_machine_is_silent(as_stream(&socket.tcp));
    status = uv_read_start(
        as_stream(&socket.tcp),
        [](uv_handle_t* handle, size_t, uv_buf_t* buffer) {
          auto& room = static_cast<Socket*>(handle->data)->connections->buffer_;
          *buffer = uv_buf_init(room.data(), static_cast<unsigned>(room.size()));
        },
        [](uv_stream_t* stream, ssize_t bytes, const uv_buf_t*) {
          auto* self = static_cast<Socket*>(stream->data);
          if (self->peer != nullptr) self->connections->received(*self, bytes);
        });
  }
  if (status != 0) {
    not_connected(peer, status);
    return;
  }
  socket.connected = true;
  peer.addresses.clear();
  events_.peer_connected(peer.id);
}

void PeerConnections::received(Socket& socket, ssize_t bytes) {
  if (bytes == 0) return;
  if (bytes < 0) {
    fail(*socket.peer,
         bytes == UV_EOF ? "it closed the connection" : uv_strerror(static_cast<int>(bytes)));
    return;
  }
  received_bytes_ += static_cast<size_t>(bytes);
  events_.peer_received(socket.peer->id, {buffer_.data(), static_cast<size_t>(bytes)});
}

void PeerConnections::send(NodeId id, std::string head, std::shared_ptr<const std::string> body) {
  Peer* peer = find(id);
  CHECK(peer != nullptr) << "peer " << id.value() << " is not connected";
  if (peer->failed) return;  // the node is about to be told
  CHECK(peer->socket != nullptr && peer->socket->connected);
  Piece piece{std::move(head), std::move(body)};
  if (piece.size() == 0) return;
  peer->socket->unsent += piece.size();
  peer->socket->pieces.push_back(std::move(piece));
}

size_t PeerConnections::unsent_bytes(NodeId id) const {
  const auto found = peers_.find(id);
  if (found == peers_.end() || found->second->socket == nullptr) return 0;
  return found->second->socket->unsent;
}

void PeerConnections::hang_up(NodeId id) {
  const Peer* peer = find(id);
  if (peer != nullptr && peer->socket != nullptr && !peer->socket->connected) {
    remove_address(silent_[id], peer->trying);
    silent_[id].push_back(peer->trying);
  }
  peers_.erase(id);
}

void PeerConnections::fail(Peer& peer, std::string reason) {
  if (peer.failed) return;
  peer.release();
  peer.failed = true;
  peer.reason = std::move(reason);
}

void PeerConnections::flush(Peer& peer) {
  while (peer.socket != nullptr && peer.socket->unsent > 0) {
    std::vector<uv_buf_t> buffers;
    const size_t wanted = peer.socket->gather(buffers);
    const int result = uv_try_write(as_stream(&peer.socket->tcp), buffers.data(),
                                    static_cast<unsigned>(buffers.size()));
    if (result < 0 && result != UV_EAGAIN) {
      fail(peer, uv_strerror(result));
      return;
    }
    const size_t sent = result > 0 ? static_cast<size_t>(result) : 0;
    taken(peer, sent);
    if (sent < wanted) return wait_for_room(*peer.socket);
  }
}

void PeerConnections::flush_now() {
  for (const auto& [id, peer] : peers_) flush(*peer);
}

void PeerConnections::wait_for_room(Socket& socket) {
  if (std::exchange(socket.waits, true)) return;
  uv_poll_start(&socket.room, UV_WRITABLE, [](uv_poll_t* handle, int, int) {
    auto* self = static_cast<Socket*>(handle->data);
    uv_poll_stop(handle);
    self->waits = false;
    if (self->peer != nullptr) self->connections->flush(*self->peer);
  });
}

void PeerConnections::taken(Peer& peer, size_t bytes) {
  if (bytes == 0) return;
  peer.socket->drop(bytes);
  peer.took = true;
  sent_bytes_ += bytes;
}

bool PeerConnections::tell(NodeId id) {
  Peer* peer = find(id);
  if (peer == nullptr) return false;
  if (peer->failed) {
    const std::string reason = std::move(peer->reason);
    peers_.erase(id);
    events_.peer_closed(id, reason);
    return true;
  }
  if (!std::exchange(peer->took, false)) return false;
  events_.peer_sent(id);
  return true;
}

void PeerConnections::end_turn() {
  std::vector<NodeId> ids;
  bool told = true;
  for (int round = 0; told && round < kRoundsPerTurn; ++round) {
    ids.clear();
    for (const auto& [id, peer] : peers_) ids.push_back(id);
    told = false;
    for (const NodeId id : ids) {
      if (Peer* peer = find(id)) flush(*peer);
      told |= tell(id);
    }
  }
  // The rest is sent in the next turn, which begins as soon as a socket has room.
  for (const auto& [id, peer] : peers_) {
    if (peer->socket != nullptr && peer->socket->unsent > 0) wait_for_room(*peer->socket);
  }
}

void PeerConnections::close() {
  peers_.clear();
  if (lookups_ != nullptr) lookups_->close();
}

}  // namespace kvorum::server
