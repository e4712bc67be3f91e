// Accepted connections until their TLS handshake has ended. They have no session yet, so the node
// does not know of them. Loop thread only.
//
// A handshake costs about a millisecond. So connections wait in queues, which each turn of the loop
// serves for a limited time: other nodes first, then handshakes that have begun, then new ones.
#pragma once

#include <uv.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "server/engine/host/host.h"
#include "server/shell/net/tls/certificate_watch.h"
#include "server/shell/net/tls/tls_stream.h"

namespace kvorum::server {

class TlsHandshakes {
 public:
  // Takes over the socket.
  using Established = std::function<void(int socket, std::unique_ptr<TlsStream> stream)>;

  // `host` (for the clock and the log), `loop` and `certificates` must outlive this object. Destroy
  // it only after close() and one more run of the event loop.
  TlsHandshakes(uv_loop_t* loop, Host& host, const CertificateWatch& certificates,
                Established established);

  // Takes over an accepted socket from which nothing has been read.
  void begin(int socket);
  // Closes connections until no more than this many are left; other nodes and the newest last.
  void keep_at_most(size_t connections);
  // Closes connections whose handshake has timed out. Call every few milliseconds.
  void tick();
  // Polls the sockets and advances the handshakes while the event loop is blocked.
  void serve_now();
  void close();

  // Logs why a connection was not served: the same reason once a minute at most.
  void log_failure(std::string_view address, std::string_view reason);
  void add_figures(TlsFigures& figures) const;

 private:
  struct Pending;
  using Queue = std::list<Pending*>;

  void wait_for_socket(Pending& pending);
  void socket_ready(Pending& pending);
  bool read_greeting(Pending& pending);
  void work_soon();
  void work();
  Pending* next(bool nodes_first);
  void step(Pending& pending);
  static void send_output(Pending& pending);
  void fail(Pending& pending, std::string_view reason);
  // Returns the connection's socket, which is still open.
  int remove(Pending& pending);

  uv_loop_t* loop_;
  Host& host_;
  const CertificateWatch& certificates_;
  const Established established_;
  // Active while a queue has work. Made with the first connection; deletes itself when closed.
  uv_idle_t* working_ = nullptr;
  Queue all_;                       // oldest first
  Queue of_nodes_, begun_, new_;    // ready for this node's next handshake step
  size_t streams_ = 0, nodes_ = 0;  // how many have a TlsStream; how many claim to be nodes
  bool served_node_last_ = false;
  int64_t swept_us_ = 0;
  uint64_t completed_ = 0, failed_ = 0;
  std::map<std::string, int64_t, std::less<>> logged_us_;  // by reason
};

// Classifies a socket's first bytes without consuming them.
enum class Greeting : uint8_t { kNotYet, kTls, kOther };
Greeting peek_at_greeting(int socket);

}  // namespace kvorum::server
