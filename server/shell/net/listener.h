// The sockets on which the server listens. Loop thread only.
#pragma once

#include <netdb.h>
#include <uv.h>

#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "server/engine/host/host.h"
#include "server/engine/options/options.h"
#include "server/shell/net/socket_transport.h"

namespace kvorum::server {

class Listeners {
 public:
  // How many connections are accepted from one socket in a turn of the loop; the rest waits for the
  // next.
  static constexpr int kAcceptedPerTurn = 16;
  // The same for the TLS port. Its connections wait for their handshake in queues that put other
  // nodes first, which the system's backlog does not.
  static constexpr int kTlsAcceptedPerTurn = 64;

  // Takes over an accepted socket. `tls`: it has come to the TLS port.
  using Accepted = std::function<void(int socket, SocketKind kind, bool tls)>;

  // `host` has the clock and the log. It and `loop` outlive this object.
  Listeners(uv_loop_t* loop, Host& host, Accepted accepted)
      : loop_(loop), host_(host), accepted_(std::move(accepted)) {}

  // Binds and listens on all addresses in the options; the error names the address.
  absl::Status open(const Options& options);
  // See Host::change_sockets(). A port that changes between plain and TLS keeps its sockets.
  absl::Status change_ports(const Options& options);
  // The same for `bind`. After an error it listens as `present` says, again.
  absl::Status change_addresses(const Options& wanted, const Options& present);
  // One line for each, and for each optional address that is missing.
  void log_addresses();
  // Every few milliseconds: accepts connections again after the system had no descriptors or memory
  // for them. Until then the sockets are not watched: they stay readable, and the loop would do
  // nothing else.
  void tick();
  // Accepts connections without a turn of the loop.
  void accept_now();
  void close();

 private:
  struct Listener {
    Listeners* all;
    SocketKind kind;
    int socket;
    std::string name;  // its address and port, or its path
    int64_t port;      // 0 for a path
    uv_poll_t readable;
  };

  absl::Status listen_on_ports(const Options& options);
  absl::Status listen_on_addresses(int64_t port, const Options& options);
  absl::Status listen_on_address(const std::string& address, int64_t port, int64_t backlog);
  absl::Status listen_on_found(const addrinfo& address, int64_t port, int64_t backlog);
  absl::Status listen_on_path(const Options& options);
  // Takes over the bound socket; closes it if that fails.
  absl::Status listen(int socket, SocketKind kind, const std::string& name, int64_t port,
                      int64_t backlog);
  bool takes_only_tls(const Listener& listener) const {
    return tls_port_ != 0 && listener.port == tls_port_;
  }
  void close(Listener* listener);
  void watch(Listener& listener);
  void accept_some(Listener& listener);
  void pause(int error);

  uv_loop_t* loop_;
  Host& host_;
  const Accepted accepted_;
  std::vector<Listener*> listeners_;  // each deletes itself when its handle has been closed
  std::vector<std::string> skipped_;  // the errors of optional addresses
  std::string unix_path_;
  int64_t tls_port_ = 0;
  bool paused_ = false;
  int64_t pause_logged_us_ = 0;
};

}  // namespace kvorum::server
