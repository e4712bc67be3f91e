// What the host tells the node about the connection behind a session. Only the host writes it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

namespace kvorum::server {

struct ConnectionFacts {
  // Set at connect.
  std::string address;  // "127.0.0.1:51234", "[::1]:5", "/path/kvorum.sock:0"
  std::string local_address;
  int file_descriptor = -1;
  bool unix_socket = false;
  bool loopback = true;
  bool tls = false;
  bool gathers_writes = false;  // a socket, which takes pieces; the node's own sessions do not
  // With tls-auth-clients-user, the name in the client's verified certificate; else empty.
  std::string certificate_user;
  uintptr_t host_tag = 0;  // opaque to the node

  // How often bytes of the client have arrived. 0: the host does not count; then every linearizable
  // read at a follower asks for an index of its own.
  uint64_t inputs = 0;
  // For CLIENT LIST.
  size_t query_buffer_bytes = 0, query_buffer_free_bytes = 0, argument_bytes = 0;
  size_t transport_bytes = 0;  // held between the socket and the session's own buffers
  uint64_t received_bytes = 0, sent_bytes = 0;
};

}  // namespace kvorum::server
