// The TCP connections that this node has opened, one to each peer. What the node sends is collected
// until the end of the loop's turn and leaves with one system call; long bodies are shared, never
// copied. Loop thread only.
#pragma once

#include <uv.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/btree_map.h"
#include "server/engine/host/dialler.h"
#include "server/shell/net/name_lookups.h"
#include "server/shell/net/tls/tls_contexts.h"
#include "server/shell/net/transport.h"

namespace kvorum::server {

class PeerConnections : public Dialler {
 public:
  // Both outlive this object, which is destroyed only when the loop has run after close().
  PeerConnections(uv_loop_t* loop, Events& events, NameLookups::Resolver resolve = getaddrinfo);
  ~PeerConnections() override;
  PeerConnections(const PeerConnections&) = delete;
  PeerConnections& operator=(const PeerConnections&) = delete;

  // The addresses of a name are tried in turn. One that has not answered when hang_up() is called
  // comes last in later attempts.
  void dial(Slot peer, const std::string& address) override;
  void send(Slot peer, std::string bytes) override { send_shared(peer, std::move(bytes), nullptr); }
  void send_shared(Slot peer, std::string head,
                   const std::shared_ptr<const std::string>& body) override;
  size_t unsent_bytes(Slot peer) override;
  void flush_now() override;
  void pause_input(Slot peer, bool pause) override;
  void hang_up(Slot peer) override;

  // What later connections use; null: no TLS. A change between the two ends the present ones,
  // for this reason.
  void use_tls(std::shared_ptr<const TlsContexts> contexts, std::string_view reason);
  // The local address of later connections; see Transport::connect().
  void dial_from(const std::string& address) { source_ = address; }
  // For servers that are not nodes: a TLS proxy refuses an ALPN protocol that it does not know.
  void offer_no_protocol() { offers_protocol_ = false; }
  // For later connections; see TlsStream::accept_nested_names().
  void accept_nested_names(bool accept) { accepts_nested_names_ = accept; }
  // For later connections: the system does not end them early, as the caller has its own timeouts.
  void leave_timeouts_to_caller() { timed_by_caller_ = true; }
  // For each peer that was ever dialled, the host of the last attempt.
  std::vector<std::string> dialled_hosts() const;

  // At the end of each turn of the loop, not from inside the node: sends what was collected, and
  // calls `events` for what has happened meanwhile.
  void end_turn();
  // Closes all connections. The loop can be closed when it has nothing left to do.
  void close();

  uint64_t sent_bytes() const { return sent_bytes_; }
  uint64_t received_bytes() const { return received_bytes_; }

 private:
  struct Piece;
  struct Socket;
  struct Peer;

  Peer* find(Slot id);
  Transport& make_transport(const Peer& peer, TransportEvents& events);
  void look_up(Peer& peer, const std::string& host, uint16_t port);
  void looked_up(Peer& peer, int error, const NameLookups::Addresses& addresses);
  void connect_next(Peer& peer);
  void not_connected(Peer& peer, const absl::Status& status);
  void connected(Socket& socket, absl::Status status);
  void received(Socket& socket, Transfer transfer);
  void flush(Peer& peer);
  void taken(Peer& peer, size_t bytes);
  // Ends the connection; the node is told at the end of the turn.
  void fail(Peer& peer, std::string reason);
  // Calls `events` if there is news of this peer; returns whether there was.
  bool tell(Slot id);

  uv_loop_t* loop_;
  Events& events_;
  const NameLookups::Resolver resolve_;
  std::unique_ptr<NameLookups> lookups_;  // made when the first name is looked up
  absl::btree_map<Slot, std::unique_ptr<Peer>> peers_;
  // The addresses of each peer that have not answered in time, the latest one last.
  absl::btree_map<Slot, NameLookups::Addresses> silent_;
  absl::btree_map<Slot, std::string> hosts_;
  std::shared_ptr<const TlsContexts> tls_;
  std::string source_;
  bool offers_protocol_ = true;
  bool accepts_nested_names_ = false;
  bool timed_by_caller_ = false;
  std::array<char, 64 * 1024> buffer_;      // what one read brings
  std::vector<std::string_view> gathered_;  // what one write takes
  uint64_t sent_bytes_ = 0, received_bytes_ = 0;
};

}  // namespace kvorum::server
