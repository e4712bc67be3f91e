// kvorum_link_proxy DELAY_MS PORT TARGET_PORT [PORT TARGET_PORT ...]: a long cable on 127.0.0.1.
// What arrives at a port reaches its target so much later, and so do the answers and the end of a
// connection. It prints a line when it listens.
//
// To cut the cable, kill the process. To make it silent, suspend the process.

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <deque>
#include <list>
#include <string>
#include <string_view>
#include <vector>

namespace kvorum::load {
namespace {

using Clock = std::chrono::steady_clock;

// Under way in one direction. With a delay of 100 ms that allows 640 MiB/s.
constexpr size_t kWindowBytes = size_t{64} << 20;

int succeeded(int result, const char* call) {
  if (result >= 0) return result;
  std::fprintf(stderr, "kvorum_link_proxy: %s: %s\n", call, std::strerror(errno));
  std::exit(1);
}

sockaddr_in loopback(uint16_t port) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  return address;
}

int new_socket() {
  const int fd = succeeded(socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0), "socket");
  const int on = 1;
  setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
  setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));  // accepted connections inherit it
  return fd;
}

// The bytes on their way from one socket to another.
class Direction {
 public:
  Direction(int from, int to) : from_(from), to_(to) {}

  int source() const { return from_; }

  // Adds what it waits for, and moves `wake` forward to its next delivery.
  void watch(Clock::time_point now, std::vector<pollfd>& sockets, Clock::time_point& wake) const {
    if (reads()) sockets.push_back({from_, POLLIN, 0});
    if (pieces_.empty()) return;
    if (pieces_.front().due <= now) {
      sockets.push_back({to_, POLLOUT, 0});
    } else {
      wake = std::min(wake, pieces_.front().due);
    }
  }

  void receive(Clock::time_point due) {
    static std::array<char, 1 << 18> buffer;
    if (!reads()) return;
    const ssize_t received = recv(from_, buffer.data(), buffer.size(), 0);
    if (received < 0 && errno == EAGAIN) return;
    ended_ = received <= 0;
    pieces_.push_back(
        {due, std::string(buffer.data(), ended_ ? 0 : static_cast<size_t>(received))});
    bytes_ += pieces_.back().bytes.size();
  }

  // False: the end of the connection has arrived.
  bool deliver(Clock::time_point now) {
    while (!pieces_.empty() && pieces_.front().due <= now) {
      std::string& bytes = pieces_.front().bytes;
      if (bytes.empty()) return false;
      const ssize_t sent = send(to_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
      if (sent < 0 && errno == EAGAIN) break;
      // After an error the bytes are dropped. The other direction finds the end behind its own.
      const size_t gone = sent < 0 ? bytes.size() : static_cast<size_t>(sent);
      bytes_ -= gone;
      if (bytes.erase(0, gone).empty()) pieces_.pop_front();
    }
    return true;
  }

 private:
  struct Piece {
    Clock::time_point due;
    std::string bytes;  // empty: the end
  };

  bool reads() const { return !ended_ && bytes_ < kWindowBytes; }

  const int from_, to_;
  std::deque<Piece> pieces_;
  size_t bytes_ = 0;
  bool ended_ = false;
};

class ProxiedConnection {
 public:
  ProxiedConnection(int client, int server)
      : client_(client), server_(server), directions_{{{client, server}, {server, client}}} {}
  ~ProxiedConnection() {
    close(client_);
    close(server_);
  }
  ProxiedConnection(const ProxiedConnection&) = delete;
  ProxiedConnection& operator=(const ProxiedConnection&) = delete;

  std::array<Direction, 2>& directions() { return directions_; }

 private:
  const int client_, server_;
  std::array<Direction, 2> directions_;
};

class LinkProxy {
 public:
  explicit LinkProxy(std::chrono::milliseconds delay) : delay_(delay) {}

  void add_route(uint16_t port, uint16_t target_port) {
    const int fd = new_socket();
    const sockaddr_in address = loopback(port);
    succeeded(bind(fd, reinterpret_cast<const sockaddr*>(&address), sizeof(address)), "bind");
    succeeded(listen(fd, SOMAXCONN), "listen");
    routes_.push_back({fd, loopback(target_port)});
  }

  [[noreturn]] void run() {
    for (;;) {
      wait();
      for (const Route& route : routes_) {
        if (is_ready(route.listener)) accept_connection(route);
      }
      const Clock::time_point now = Clock::now();
      connections_.remove_if([&](ProxiedConnection& connection) {
        for (Direction& direction : connection.directions()) {
          if (is_ready(direction.source())) direction.receive(now + delay_);
          if (!direction.deliver(now)) return true;
        }
        return false;
      });
    }
  }

 private:
  struct Route {
    int listener;
    sockaddr_in target;
  };

  void wait() {
    const Clock::time_point now = Clock::now();
    Clock::time_point wake = now + std::chrono::minutes(1);
    sockets_.clear();
    for (const Route& route : routes_) sockets_.push_back({route.listener, POLLIN, 0});
    for (ProxiedConnection& connection : connections_) {
      for (const Direction& direction : connection.directions()) {
        direction.watch(now, sockets_, wake);
      }
    }
    const int64_t wait_ns = std::chrono::nanoseconds(wake - now).count();
    const timespec timeout{wait_ns / 1'000'000'000, wait_ns % 1'000'000'000};
    const int ready = ppoll(sockets_.data(), sockets_.size(), &timeout, nullptr);
    if (ready < 0 && errno != EINTR) succeeded(ready, "poll");
  }

  bool is_ready(int fd) const {
    return std::ranges::any_of(
        sockets_, [fd](const pollfd& each) { return each.fd == fd && each.revents != 0; });
  }

  void accept_connection(const Route& route) {
    const int client = accept4(route.listener, nullptr, nullptr, SOCK_NONBLOCK);
    if (client < 0) return;
    const int server = new_socket();
    connections_.emplace_back(client, server);
    const auto* target = reinterpret_cast<const sockaddr*>(&route.target);
    if (connect(server, target, sizeof(route.target)) < 0 && errno != EINPROGRESS) {
      connections_.pop_back();
    }
  }

  const std::chrono::milliseconds delay_;
  std::vector<Route> routes_;
  std::vector<pollfd> sockets_;  // of the last wait()
  std::list<ProxiedConnection> connections_;
};

[[noreturn]] void refuse_arguments() {
  std::fputs("usage: kvorum_link_proxy DELAY_MS PORT TARGET_PORT [PORT TARGET_PORT ...]\n", stderr);
  std::exit(2);
}

uint16_t small_number(std::string_view text) {
  uint16_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || end != text.data() + text.size()) refuse_arguments();
  return value;
}

}  // namespace
}  // namespace kvorum::load

int main(int argc, char** argv) {
  using kvorum::load::small_number;
  if (argc < 4 || argc % 2 != 0) kvorum::load::refuse_arguments();
  kvorum::load::LinkProxy proxy{std::chrono::milliseconds(small_number(argv[1]))};
  for (int i = 2; i < argc; i += 2)
    proxy.add_route(small_number(argv[i]), small_number(argv[i + 1]));
  prctl(PR_SET_TIMERSLACK, 1000);
  std::puts("listening");
  std::fflush(stdout);
  proxy.run();
}
