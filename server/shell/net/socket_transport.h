// The transport of plain TCP and Unix sockets, on a libuv loop.
#pragma once

#include <uv.h>

#include <cstddef>
#include <cstdint>

#include "server/shell/net/transport.h"

namespace kvorum::server {

enum class SocketKind : uint8_t { kTcp, kUnix };

// `events` lives until its closed() is called. Only kTcp can connect().
Transport& make_socket_transport(uv_loop_t* loop, SocketKind kind, TransportEvents& events);

// The part of Transport::unconfirmed_bytes() that the system has. Any thread.
size_t unconfirmed_in_socket(int descriptor, SocketKind kind);
// About how many bytes a write to this TCP socket would take now. 0 if the system does not tell.
size_t room_in_socket(int descriptor);

}  // namespace kvorum::server
