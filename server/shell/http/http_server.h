// A small HTTP server (libmicrohttpd) on a thread of its own, so that it answers while the node is
// busy, and no client can delay the node. It takes GET and HEAD, one request per connection, and
// logs nothing about its clients.
#pragma once

#include <uv.h>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "absl/status/status.h"
#include "server/engine/host/host.h"
#include "server/shell/net/listener.h"

struct MHD_Connection;
struct MHD_Daemon;

namespace kvorum::server {

struct HttpResponse {
  unsigned status = 200;
  std::string body;
  const char* content_type = "text/plain; charset=utf-8";
};

// Called on the server's thread.
class HttpHandler {
 public:
  virtual HttpResponse get(std::string_view path) = 0;
  virtual void each_second() = 0;

 protected:
  ~HttpHandler() = default;
};

class HttpServer {
 public:
  // A connection beyond this limit closes the oldest, so idle ones cannot lock out a health check.
  static constexpr size_t kMaxConnections = 32;
  // File descriptors needed, including the listening sockets and those of the event loop.
  static constexpr size_t kOpenFiles = kMaxConnections + 16;

  // Both arguments must outlive this object. Only the clock and the log of `host` are used.
  HttpServer(Host& host, HttpHandler& handler);
  // Closes all connections, and waits for the thread.
  ~HttpServer();

  // Listens and starts the thread. `addresses` are written as for the option `bind`. Call it once.
  absl::Status open(const std::vector<std::string>& addresses, int64_t port);

 private:
  struct Callbacks;
  struct Client {
    MHD_Connection* connection;
    int socket;
    int64_t accepted_us;
  };

  void accept(int socket);
  void serve();
  void each_second();
  void drop_oldest();
  HttpResponse respond(MHD_Connection* connection, std::string_view method, std::string_view path);
  void close_handles();

  Host& host_;
  HttpHandler& handler_;
  std::vector<std::string> addresses_;
  uv_loop_t loop_;
  uv_poll_t events_;  // of the daemon's epoll descriptor
  uv_timer_t due_, second_;
  uv_async_t stop_;
  Listeners listeners_;
  MHD_Daemon* daemon_ = nullptr;
  std::deque<Client> clients_;  // oldest first
  std::thread thread_;
};

}  // namespace kvorum::server
