#include "server/shell/http/http_server.h"

#include <arpa/inet.h>
#include <microhttpd.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "server/engine/options/options.h"

namespace kvorum::server {

namespace {

// For the request's head and the response's. Browsers send the cookies of all ports of a host.
constexpr size_t kHttpConnectionBytes = 32 << 10;
// From accepting a connection to the end of the response. libmicrohttpd's own timeout would not
// do: each byte that arrives restarts it.
constexpr int kHttpLifetimeMs = 10'000;

constexpr std::pair<const char*, const char*> kHttpHeaders[] = {
    {"Cache-Control", "no-store"},
    {"Connection", "close"},
    {"Content-Security-Policy",
     "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; "
     "connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"},
    {"Cross-Origin-Resource-Policy", "same-origin"},
    {"Referrer-Policy", "no-referrer"},
    {"X-Content-Type-Options", "nosniff"},
};

bool arrived_on_loopback(int socket) {
  sockaddr_storage local{};
  socklen_t size = sizeof(local);
  if (::getsockname(socket, reinterpret_cast<sockaddr*>(&local), &size) != 0) return true;
  if (local.ss_family == AF_INET6) {
    return IN6_IS_ADDR_LOOPBACK(&reinterpret_cast<const sockaddr_in6*>(&local)->sin6_addr);
  }
  return ntohl(reinterpret_cast<const sockaddr_in*>(&local)->sin_addr.s_addr) >> 24 == 127;
}

// A web site can point its own name at 127.0.0.1, and then read this port through the operator's
// browser (DNS rebinding). Its requests still have that name in the header Host.
bool is_own_host_name(std::string_view header, const std::vector<std::string>& addresses) {
  const bool brackets = header.starts_with('[');
  std::string name = base::lower(brackets ? header.substr(1, header.find(']') - 1)
                                          : header.substr(0, header.find(':')));
  if (name.ends_with('.')) name.pop_back();
  in6_addr number{};
  if (inet_pton(brackets ? AF_INET6 : AF_INET, name.c_str(), &number) == 1) return true;
  if (name == "localhost" || name.ends_with(".localhost")) return true;
  return std::any_of(addresses.begin(), addresses.end(), [&](std::string_view address) {
    return base::equal_ignoring_case(address.substr(address.starts_with('-') ? 1 : 0), name);
  });
}

int socket_of(MHD_Connection* connection) {
  return MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
}

}  // namespace

struct HttpServer::Callbacks {
  // Answers when the head has arrived, so a request's body is never read.
  static MHD_Result request(void* server, MHD_Connection* connection, const char* path,
                            const char* method, const char* /*version*/, const char* /*upload*/,
                            size_t* /*upload_bytes*/, void** /*state*/) {
    HttpResponse answer = static_cast<HttpServer*>(server)->respond(connection, method, path);
    MHD_Response* response = MHD_create_response_from_buffer(answer.body.size(), answer.body.data(),
                                                             MHD_RESPMEM_MUST_COPY);
    if (response == nullptr) return MHD_NO;
    MHD_add_response_header(response, "Content-Type", answer.content_type);
    for (const auto& [name, value] : kHttpHeaders) MHD_add_response_header(response, name, value);
    if (answer.status == MHD_HTTP_METHOD_NOT_ALLOWED) {
      MHD_add_response_header(response, "Allow", "GET, HEAD");
    }
    const MHD_Result result = MHD_queue_response(connection, answer.status, response);
    MHD_destroy_response(response);
    return result;
  }

  static void connection_changed(void* server, MHD_Connection* connection, void** /*state*/,
                                 MHD_ConnectionNotificationCode change) {
    auto* self = static_cast<HttpServer*>(server);
    if (change == MHD_CONNECTION_NOTIFY_STARTED) {
      self->clients_.push_back({connection, socket_of(connection), self->host_.monotonic_us()});
    } else {
      std::erase_if(self->clients_,
                    [&](const Client& each) { return each.connection == connection; });
    }
  }

  template <void (HttpServer::*Method)(), class Handle, class... Ignored>
  static void call(Handle* handle, Ignored...) {
    (static_cast<HttpServer*>(handle->data)->*Method)();
  }
};

HttpServer::HttpServer(Host& host, HttpHandler& handler)
    : host_(host),
      handler_(handler),
      listeners_(&loop_, host, [this](int socket, auto...) { accept(socket); }) {
  CHECK_EQ(uv_loop_init(&loop_), 0);
}

HttpServer::~HttpServer() {
  if (thread_.joinable()) {
    uv_async_send(&stop_);
    thread_.join();
    MHD_stop_daemon(daemon_);
  } else {
    listeners_.close();
    uv_run(&loop_, UV_RUN_DEFAULT);
  }
  CHECK_EQ(uv_loop_close(&loop_), 0);
}

absl::Status HttpServer::open(const std::vector<std::string>& addresses, int64_t port) {
  if (addresses.empty()) return absl::InvalidArgumentError("there is no address to listen on");
  addresses_ = addresses;
  Options where;
  where.bind = addresses;
  where.port = port;
  if (absl::Status status = listeners_.open(where); !status.ok()) return status;
  // A dropped connection counts until the library has noticed its end, hence the margin.
  const auto limit = static_cast<unsigned>(kMaxConnections + 4);
  daemon_ = MHD_start_daemon(static_cast<unsigned>(MHD_USE_EPOLL | MHD_USE_NO_LISTEN_SOCKET), 0,
                             nullptr, nullptr, &Callbacks::request, this,               //
                             MHD_OPTION_CONNECTION_LIMIT, limit,                        //
                             MHD_OPTION_CONNECTION_MEMORY_LIMIT, kHttpConnectionBytes,  //
                             MHD_OPTION_NOTIFY_CONNECTION, &Callbacks::connection_changed, this,
                             MHD_OPTION_END);
  if (daemon_ == nullptr) return absl::UnavailableError("libmicrohttpd cannot be started");
  const int epoll = MHD_get_daemon_info(daemon_, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd;
  CHECK_EQ(uv_poll_init(&loop_, &events_, epoll), 0);
  CHECK_EQ(uv_async_init(&loop_, &stop_, Callbacks::call<&HttpServer::close_handles>), 0);
  uv_timer_init(&loop_, &due_);
  uv_timer_init(&loop_, &second_);
  events_.data = stop_.data = due_.data = second_.data = this;
  uv_poll_start(&events_, UV_READABLE, Callbacks::call<&HttpServer::serve>);
  uv_timer_start(&second_, Callbacks::call<&HttpServer::each_second>, 0, 1000);
  thread_ = std::thread([this] { uv_run(&loop_, UV_RUN_DEFAULT); });
  pthread_setname_np(thread_.native_handle(), "kvorum-http");
  return absl::OkStatus();
}

void HttpServer::accept(int socket) {
  if (clients_.size() >= kMaxConnections) drop_oldest();
  // Also limits how long the kernel keeps a response that is not read, after the socket is closed.
  ::setsockopt(socket, IPPROTO_TCP, TCP_USER_TIMEOUT, &kHttpLifetimeMs, sizeof(kHttpLifetimeMs));
  sockaddr_storage peer{};
  socklen_t size = sizeof(peer);
  if (::getpeername(socket, reinterpret_cast<sockaddr*>(&peer), &size) != 0) {
    ::close(socket);
    return;
  }
  // Closes the socket if it fails.
  MHD_add_connection(daemon_, socket, reinterpret_cast<const sockaddr*>(&peer), size);
  serve();
}

void HttpServer::serve() {
  MHD_run(daemon_);
  MHD_UNSIGNED_LONG_LONG wait_ms = 0;
  if (MHD_get_timeout(daemon_, &wait_ms) != MHD_YES) return;
  // With 0, libuv would run the timer again and again without polling in between.
  uv_timer_start(&due_, Callbacks::call<&HttpServer::serve>, std::max<uint64_t>(wait_ms, 1), 0);
}

void HttpServer::each_second() {
  listeners_.tick();
  const int64_t too_old_us = host_.monotonic_us() - int64_t{1000} * kHttpLifetimeMs;
  while (!clients_.empty() && clients_.front().accepted_us <= too_old_us) drop_oldest();
  handler_.each_second();
}

// The socket belongs to the library, which closes it when it sees that it has ended.
void HttpServer::drop_oldest() {
  ::shutdown(clients_.front().socket, SHUT_RDWR);
  clients_.pop_front();
  serve();
}

HttpResponse HttpServer::respond(MHD_Connection* connection, std::string_view method,
                                 std::string_view path) {
  if (method != "GET" && method != "HEAD") {
    return {MHD_HTTP_METHOD_NOT_ALLOWED, "only GET and HEAD are allowed\n"};
  }
  const char* name = MHD_lookup_connection_value(connection, MHD_HEADER_KIND, "Host");
  if (name != nullptr && arrived_on_loopback(socket_of(connection)) &&
      !is_own_host_name(name, addresses_)) {
    return {MHD_HTTP_FORBIDDEN,
            "on loopback the header Host must be localhost, an IP address, or a name in "
            "metrics-bind\n"};
  }
  return handler_.get(path);
}

void HttpServer::close_handles() {
  listeners_.close();
  uv_close(reinterpret_cast<uv_handle_t*>(&events_), nullptr);
  uv_close(reinterpret_cast<uv_handle_t*>(&due_), nullptr);
  uv_close(reinterpret_cast<uv_handle_t*>(&second_), nullptr);
  uv_close(reinterpret_cast<uv_handle_t*>(&stop_), nullptr);
}

}  // namespace kvorum::server
