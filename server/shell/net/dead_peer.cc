#include "server/shell/net/dead_peer.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>

namespace kvorum::server {

namespace {

constexpr int kProbes = 3;

void set(uv_stream_t* stream, int level, int option, int value) {
  uv_os_fd_t descriptor = -1;
  if (stream->type != UV_TCP ||
      uv_fileno(reinterpret_cast<uv_handle_t*>(stream), &descriptor) != 0) {
    return;
  }
  // If this fails, the connection works all the same, but a dead peer is noticed later.
  ::setsockopt(descriptor, level, option, &value, sizeof(value));
}

void probe(uv_stream_t* stream, int idle_s, int interval_s) {
  set(stream, SOL_SOCKET, SO_KEEPALIVE, 1);
  set(stream, IPPROTO_TCP, TCP_KEEPIDLE, idle_s);
  set(stream, IPPROTO_TCP, TCP_KEEPINTVL, interval_s);
  set(stream, IPPROTO_TCP, TCP_KEEPCNT, kProbes);
}

}  // namespace

void end_when_machine_is_silent(uv_stream_t* stream) {
  constexpr int kSilentMs = 5000;
  probe(stream, 2, 1);
  // Applies to unacknowledged data, to a closed receive window, and to unanswered probes: tcp(7).
  set(stream, IPPROTO_TCP, TCP_USER_TIMEOUT, kSilentMs);
}

void probe_when_idle(uv_stream_t* stream, int seconds) {
  // The system accepts no larger values.
  probe(stream, std::min(seconds, 32767), std::clamp(seconds / kProbes, 1, 32767));
}

}  // namespace kvorum::server
