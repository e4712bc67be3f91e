#include "server/shell/net/peer_connection.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <cstring>
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "server/engine/options/cluster_options.h"
#include "server/shell/net/socket_transport.h"
#include "server/shell/net/tls/tls_transport.h"

namespace kvorum::server {

namespace {

// How many pieces one system call gets. Each has a head and a body.
constexpr size_t kPiecesPerWrite = Transport::kMaxPieces / 2;
// In one turn of the loop, a peer whose socket takes everything may send more this many times. Then
// the others get their turn.
constexpr int kRoundsPerTurn = 8;

// True if it was among them.
bool remove_address(NameLookups::Addresses& addresses, const sockaddr_storage& address) {
  return std::erase_if(addresses, [&](const sockaddr_storage& each) {
           return std::memcmp(&each, &address, sizeof(address)) == 0;
         }) > 0;
}

// A heartbeat cannot overtake what the kernel has queued, and that would be several MiB on a slow
// link. This does not limit the bytes in flight: tcp_notsent_lowat in ip-sysctl.
void keep_send_queue_short(int socket) {
  constexpr int kUnsentBytes = 128 << 10;
  ::setsockopt(socket, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &kUnsentBytes, sizeof(kUnsentBytes));
}

}  // namespace

// The data of one send(), as far as it has not been sent.
struct PeerConnections::Piece {
  std::string head;
  std::shared_ptr<const std::string> body;
  size_t done = 0;  // bytes of head and body that the socket has taken

  size_t size() const { return head.size() + (body ? body->size() : 0); }
  // The unsent rest, as one buffer or two.
  void append_to(std::vector<std::string_view>& buffers) const {
    const auto append = [&](std::string_view bytes) {
      if (!bytes.empty()) buffers.push_back(bytes);
    };
    append(std::string_view(head).substr(std::min(done, head.size())));
    if (body) append(std::string_view(*body).substr(done - std::min(done, head.size())));
  }
};

// Deletes itself when its transport has been closed. It waits for room and does not use
// write_later(): those bytes would only be sent in a turn of the loop, and never by flush_now().
struct PeerConnections::Socket final : TransportEvents {
  Socket(PeerConnections& all, Peer& owner)
      : connections(all), peer(owner), transport(all.make_transport(owner, *this)) {}

  PeerConnections& connections;
  Peer& peer;  // may be gone once the transport is being closed
  Transport& transport;
  bool established = false;
  std::deque<Piece> pieces;
  size_t unsent = 0;

  // Adds the buffers of the first pieces; returns how many bytes they have.
  size_t gather(std::vector<std::string_view>& buffers) const {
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

  std::span<char> input_room() override { return connections.buffer_; }
  void received(Transfer transfer) override { connections.received(*this, transfer); }
  void connected(const absl::Status& status) override { connections.connected(*this, status); }
  void has_room() override { connections.flush(peer); }
  void closed() override { delete this; }
};

struct PeerConnections::Peer {
  Slot id{0};
  std::vector<sockaddr_storage> addresses;  // still to be tried, the last one first
  sockaddr_storage trying{};                // that of `socket`
  NameLookups* lookups = nullptr;           // null: its name is not being looked up
  size_t lookup = 0;
  Socket* socket = nullptr;
  bool took = false;  // sent() has to be called
  bool failed = false;
  std::string reason;

  ~Peer() { release(); }
  void release() {
    if (lookups != nullptr) std::exchange(lookups, nullptr)->forget(lookup);
    if (socket != nullptr) std::exchange(socket, nullptr)->transport.close();
  }
};

PeerConnections::PeerConnections(uv_loop_t* loop, Events& events, NameLookups::Resolver resolve)
    : loop_(loop), events_(events), resolve_(resolve) {}

PeerConnections::~PeerConnections() = default;

PeerConnections::Peer* PeerConnections::find(Slot id) {
  const auto found = peers_.find(id);
  return found == peers_.end() ? nullptr : found->second.get();
}

void PeerConnections::dial(Slot id, const std::string& address) {
  CHECK(find(id) == nullptr) << "peer " << id << " is dialled already";
  Peer& peer = *(peers_[id] = std::make_unique<Peer>());
  peer.id = id;
  const std::optional<HostAndPort> where = split_address(address);
  if (!where) {
    fail(peer, base::concat("not an address: ", address));
    return;
  }
  hosts_[id] = where->host;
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

Transport& PeerConnections::make_transport(const Peer& peer, TransportEvents& events) {
  if (tls_ == nullptr) return make_socket_transport(loop_, SocketKind::kTcp, events);
  auto stream = std::make_unique<TlsStream>(tls_, hosts_[peer.id]);
  if (!offers_protocol_) stream->offer_no_protocol();
  if (accepts_nested_names_) stream->accept_nested_names();
  return make_tls_transport(loop_, std::move(stream), events);
}

void PeerConnections::use_tls(std::shared_ptr<const TlsContexts> contexts,
                              std::string_view reason) {
  const bool changes = (contexts == nullptr) != (tls_ == nullptr);
  tls_ = std::move(contexts);
  if (!changes) return;
  for (const auto& [id, peer] : peers_) fail(*peer, std::string(reason));
}

std::vector<std::string> PeerConnections::dialled_hosts() const {
  std::vector<std::string> hosts;
  for (const auto& [id, host] : hosts_) hosts.push_back(host);
  return hosts;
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
  peer.socket = new Socket(*this, peer);
  const absl::Status status = peer.socket->transport.connect(address, source_);
  if (!status.ok()) not_connected(peer, status);
}

void PeerConnections::not_connected(Peer& peer, const absl::Status& status) {
  if (peer.addresses.empty()) {
    fail(peer, std::string(status.message()));
    return;
  }
  std::exchange(peer.socket, nullptr)->transport.close();
  connect_next(peer);
}

void PeerConnections::connected(Socket& socket, absl::Status status) {
  Peer& peer = socket.peer;
  if (status.ok()) {
    if (!timed_by_caller_) {
      socket.transport.end_when_machine_is_silent();
      keep_send_queue_short(socket.transport.descriptor());
    }
    status = socket.transport.start_reading();
  }
  if (!status.ok()) {
    not_connected(peer, status);
    return;
  }
  socket.established = true;
  peer.addresses.clear();
  events_.connected(peer.id);
}

void PeerConnections::received(Socket& socket, Transfer transfer) {
  if (!transfer.done()) {
    const bool ended = transfer.outcome == Transfer::Outcome::kEnded;
    fail(socket.peer, ended ? "it closed the connection" : transfer.reason);
    return;
  }
  received_bytes_ += transfer.bytes;
  events_.received(socket.peer.id, {buffer_.data(), transfer.bytes});
}

void PeerConnections::send_shared(Slot id, std::string head,
                                  const std::shared_ptr<const std::string>& body) {
  Peer* peer = find(id);
  CHECK(peer != nullptr) << "peer " << id << " is not connected";
  if (peer->failed) return;  // the node is about to be told
  CHECK(peer->socket != nullptr && peer->socket->established);
  Piece piece{std::move(head), body};
  if (piece.size() == 0) return;
  peer->socket->unsent += piece.size();
  peer->socket->pieces.push_back(std::move(piece));
}

size_t PeerConnections::unsent_bytes(Slot id) {
  const auto found = peers_.find(id);
  if (found == peers_.end() || found->second->socket == nullptr) return 0;
  return found->second->socket->unsent;
}

void PeerConnections::hang_up(Slot id) {
  const Peer* peer = find(id);
  if (peer != nullptr && peer->socket != nullptr && !peer->socket->established) {
    remove_address(silent_[id], peer->trying);
    silent_[id].push_back(peer->trying);
  }
  peers_.erase(id);
}

void PeerConnections::pause_input(Slot id, bool pause) {
  Peer* peer = find(id);
  if (peer == nullptr || peer->socket == nullptr) return;
  if (pause) return peer->socket->transport.stop_reading();
  const absl::Status status = peer->socket->transport.start_reading();
  if (!status.ok()) fail(*peer, std::string(status.message()));
}

void PeerConnections::fail(Peer& peer, std::string reason) {
  if (peer.failed) return;
  peer.release();
  peer.failed = true;
  peer.reason = std::move(reason);
}

void PeerConnections::flush(Peer& peer) {
  while (peer.socket != nullptr && peer.socket->unsent > 0) {
    gathered_.clear();
    const size_t wanted = peer.socket->gather(gathered_);
    const Transfer sent = peer.socket->transport.write_now(gathered_);
    if (!sent.done() && sent.outcome != Transfer::Outcome::kNotNow) {
      fail(peer, sent.reason);
      return;
    }
    taken(peer, sent.bytes);
    if (sent.bytes < wanted) return peer.socket->transport.wait_for_room();
  }
}

void PeerConnections::flush_now() {
  for (const auto& [id, peer] : peers_) flush(*peer);
}

void PeerConnections::taken(Peer& peer, size_t bytes) {
  if (bytes == 0) return;
  peer.socket->drop(bytes);
  peer.took = true;
  sent_bytes_ += bytes;
}

bool PeerConnections::tell(Slot id) {
  Peer* peer = find(id);
  if (peer == nullptr) return false;
  if (peer->failed) {
    const std::string reason = std::move(peer->reason);
    peers_.erase(id);
    events_.closed(id, reason);
    return true;
  }
  if (!std::exchange(peer->took, false)) return false;
  events_.sent(id);
  return true;
}

void PeerConnections::end_turn() {
  if (peers_.empty()) return;
  std::vector<Slot> ids;
  bool told = true;
  for (int round = 0; told && round < kRoundsPerTurn; ++round) {
    ids.clear();
    for (const auto& [id, peer] : peers_) ids.push_back(id);
    told = false;
    for (const Slot id : ids) {
      if (Peer* peer = find(id)) flush(*peer);
      told |= tell(id);
    }
  }
  // The rest is sent in the next turn, which begins as soon as a socket has room.
  for (const auto& [id, peer] : peers_) {
    if (peer->socket != nullptr && peer->socket->unsent > 0)
      peer->socket->transport.wait_for_room();
  }
}

void PeerConnections::close() {
  peers_.clear();
  if (lookups_ != nullptr) lookups_->close();
}

}  // namespace kvorum::server
