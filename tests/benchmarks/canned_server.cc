// kvorum_canned PORT VALUE_BYTES: answers every request with the same string, on 127.0.0.1. It
// shows what the kernel and the load generator leave for a server on one thread: it reads once and
// sends once for each ready connection, and only finds out where requests end.
//
// Sends block, so a client that does not read its replies holds up all others.

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "tests/benchmarks/reply_scanner.h"

namespace kvorum::load {
namespace {

constexpr size_t kRepliesPerSend = 1024;

int checked(int result, const char* call) {
  if (result >= 0) return result;
  std::fprintf(stderr, "kvorum_canned: %s: %s\n", call, std::strerror(errno));
  std::exit(1);
}

int listen_on(uint16_t port) {
  const int fd = checked(socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0), "socket");
  const int on = 1;
  setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
  setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));  // connections inherit it
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  checked(bind(fd, reinterpret_cast<sockaddr*>(&address), sizeof(address)), "bind");
  checked(listen(fd, SOMAXCONN), "listen");
  return fd;
}

class CannedServer {
 public:
  CannedServer(uint16_t port, size_t value_bytes)
      : epoll_fd_(checked(epoll_create1(0), "epoll_create1")), listener_fd_(listen_on(port)) {
    std::string reply = "$";
    reply.append(std::to_string(value_bytes)).append("\r\n");
    reply.append(value_bytes, 'v').append("\r\n");
    reply_bytes_ = reply.size();
    for (size_t i = 0; i < kRepliesPerSend; ++i) replies_ += reply;
    watch(listener_fd_);
  }

  [[noreturn]] void run() {
    std::array<epoll_event, 512> events;
    for (;;) {
      const int ready = epoll_wait(epoll_fd_, events.data(), static_cast<int>(events.size()), -1);
      if (ready < 0 && errno == EINTR) continue;
      const auto count = static_cast<size_t>(checked(ready, "epoll_wait"));
      for (const epoll_event& event : std::span(events).first(count)) {
        const int fd = event.data.fd;
        if (fd == listener_fd_) {
          accept_connection();
        } else if (!serve(fd)) {
          close(fd);
        }
      }
    }
  }

 private:
  void watch(int fd) const {
    epoll_event event{};
    event.events = EPOLLIN;
    event.data.fd = fd;
    checked(epoll_ctl(epoll_fd_, EPOLL_CTL_ADD, fd, &event), "epoll_ctl");
  }

  void accept_connection() {
    const int fd = accept(listener_fd_, nullptr, nullptr);
    if (fd < 0 && (errno == EAGAIN || errno == ECONNABORTED)) return;
    const auto index = static_cast<size_t>(checked(fd, "accept"));
    if (index >= scanners_.size()) scanners_.resize(index + 1);
    scanners_[index] = ReplyScanner();
    watch(fd);
  }

  // Returns false when the connection has to be closed.
  bool serve(int fd) {
    const ssize_t received = recv(fd, input_.data(), input_.size(), 0);
    if (received <= 0) return false;
    // A request is an array of strings, so the scanner of replies can count requests too.
    ReplyScanner& scanner = scanners_[static_cast<size_t>(fd)];
    size_t left = scanner.feed({input_.data(), static_cast<size_t>(received)}).replies;
    while (left != 0) {
      const size_t count = std::min(left, kRepliesPerSend);
      const size_t bytes = count * reply_bytes_;
      if (send(fd, replies_.data(), bytes, MSG_NOSIGNAL) != static_cast<ssize_t>(bytes)) {
        return false;
      }
      left -= count;
    }
    return !scanner.malformed();
  }

  const int epoll_fd_;
  const int listener_fd_;
  size_t reply_bytes_ = 0;
  std::string replies_;                 // kRepliesPerSend times the reply
  std::vector<ReplyScanner> scanners_;  // by file descriptor
  std::array<char, 65536> input_{};
};

bool parse_argument(std::string_view text, uint16_t& value) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  return error == std::errc() && end == text.data() + text.size();
}

}  // namespace
}  // namespace kvorum::load

int main(int argc, char** argv) {
  uint16_t port = 0;
  uint16_t value_bytes = 0;
  if (argc != 3 || !kvorum::load::parse_argument(argv[1], port) ||
      !kvorum::load::parse_argument(argv[2], value_bytes)) {
    std::fputs("usage: kvorum_canned PORT VALUE_BYTES (both up to 65535)\n", stderr);
    return 2;
  }
  kvorum::load::CannedServer(port, value_bytes).run();
}
