#include "server/shell/net/transport.h"

#include <poll.h>

#include <array>

namespace kvorum::server {

namespace {

pollfd input_query(const Transport& transport) {
  return {transport.descriptor(), POLLIN | POLLRDHUP, 0};
}

}  // namespace

void Transport::discard_input() {
  std::array<char, kClientReadBytes> ignored;
  // A client that never stops sending must not keep the node from stopping.
  for (int reads = 0; reads < 1024; ++reads) {
    if (!read_now(ignored).done()) return;
  }
}

Readiness Transport::poll_now() const {
  pollfd socket = input_query(*this);
  ::poll(&socket, 1, 0);
  return readiness(socket.revents);
}

std::vector<Readiness> Transport::poll_now(std::span<const Transport* const> transports) {
  std::vector<pollfd> sockets;
  sockets.reserve(transports.size());
  for (const Transport* transport : transports) sockets.push_back(input_query(*transport));
  ::poll(sockets.data(), sockets.size(), 0);
  std::vector<Readiness> all(transports.size());
  for (size_t i = 0; i < all.size(); ++i) all[i] = transports[i]->readiness(sockets[i].revents);
  return all;
}

}  // namespace kvorum::server
