// The transport of TLS over TCP, on a libuv loop.
#pragma once

#include <uv.h>

#include <memory>

#include "server/shell/net/tls/tls_stream.h"
#include "server/shell/net/transport.h"

namespace kvorum::server {

// accept() needs a stream whose handshake is complete (handshakes.h). connect() needs a new stream,
// and reports connected() after the handshake. `events` must live until closed() is called. After
// release() the stream can be given to another transport.
Transport& make_tls_transport(uv_loop_t* loop, std::shared_ptr<TlsStream> stream,
                              TransportEvents& events);

}  // namespace kvorum::server
