// Notices at once when a blocked client closes its connection. Say A waits in BLPOP and closes, and
// then B pushes. On different threads, B's push can reach the loop before A's close does, and the
// element would be lost. So the loop watches A's socket itself. Loop thread only.
#pragma once

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "server/shell/net/transport.h"

namespace kvorum::server {

class HangUps {
 public:
  HangUps() = default;
  ~HangUps();
  HangUps(const HangUps&) = delete;
  HangUps& operator=(const HangUps&) = delete;

  // Nothing is watched before open(). Calling it again is harmless.
  absl::Status open();

  // Does nothing if the client is watched already, or if the system has no room for that.
  void watch(TransportEvents& client, int socket);
  // Call it before the socket is closed.
  void forget(TransportEvents& client);
  // Calls hung_up() for each client that has disconnected, and stops watching it. Call it after
  // reading input and before executing it.
  void look();

 private:
  int epoll_ = -1;
  absl::flat_hash_map<TransportEvents*, int> sockets_;
};

}  // namespace kvorum::server
