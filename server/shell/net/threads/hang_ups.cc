#include "server/shell/net/threads/hang_ups.h"

#include <sys/epoll.h>
#include <unistd.h>

#include <array>
#include <cerrno>

#include "base/check.h"

namespace kvorum::server {

HangUps::~HangUps() {
  if (epoll_ >= 0) ::close(epoll_);
}

absl::Status HangUps::open() {
  if (epoll_ < 0) epoll_ = ::epoll_create1(EPOLL_CLOEXEC);
  return epoll_ >= 0 ? absl::OkStatus() : absl::ErrnoToStatus(errno, "epoll");
}

void HangUps::watch(TransportEvents& client, int socket) {
  if (epoll_ < 0 || sockets_.contains(&client)) return;
  epoll_event event{.events = EPOLLRDHUP, .data = {.ptr = &client}};
  if (::epoll_ctl(epoll_, EPOLL_CTL_ADD, socket, &event) == 0) sockets_[&client] = socket;
}

void HangUps::forget(TransportEvents& client) {
  const auto watched = sockets_.find(&client);
  if (watched == sockets_.end()) return;
  CHECK_EQ(::epoll_ctl(epoll_, EPOLL_CTL_DEL, watched->second, nullptr), 0);
  sockets_.erase(watched);
}

void HangUps::look() {
  constexpr int kAtOnce = 64;
  std::array<epoll_event, kAtOnce> events;
  for (int count = kAtOnce; count == kAtOnce && !sockets_.empty();) {
    count = ::epoll_wait(epoll_, events.data(), kAtOnce, 0);
    for (int i = 0; i < count; ++i) {
      auto* client = static_cast<TransportEvents*>(events[static_cast<size_t>(i)].data.ptr);
      if (!sockets_.contains(client)) continue;  // an earlier call has closed it
      forget(*client);
      client->hung_up();
    }
  }
}

}  // namespace kvorum::server
