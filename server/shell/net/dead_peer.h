// Notices when another machine is gone without having closed its connections, as after a power
// failure. Between nodes this matters: a replacement for a node is only let in when the old node's
// connection has ended. Any thread.
#pragma once

#include <uv.h>

namespace kvorum::server {

// The system ends the connection after about five seconds without a sign of the other machine. A
// process that hangs is not noticed: its system goes on answering, while its buffers have room.
// This also ends an idle connection, so it would override any longer timeout of the link.
// REQUIRES: connected. Does nothing if this is no TCP connection.
void end_when_machine_is_silent(uv_stream_t* stream);

// For clients, as in Redis: a connection that has been idle for `seconds` is probed, and ended if
// nothing answers for as long again. REQUIRES: connected. Does nothing if this is no TCP
// connection.
void probe_when_idle(uv_stream_t* stream, int seconds);

}  // namespace kvorum::server
