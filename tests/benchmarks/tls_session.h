#pragma once

#include <openssl/types.h>

#include <string>
#include <string_view>

namespace kvorum::load {

// The client's side of TLS. After the handshake it works in memory, so that a request costs the
// load no more system calls than without TLS. Any failure ends the process.
class TlsSession {
 public:
  // Shakes hands on the blocking socket. `name` is the server's, for messages.
  TlsSession(int socket_fd, std::string name);
  ~TlsSession();
  TlsSession(const TlsSession&) = delete;
  TlsSession& operator=(const TlsSession&) = delete;

  // Appends to `out`.
  void encrypt(std::string_view plain, std::string& out);
  // The text of the records that are whole now; valid until the next call of any session.
  std::string_view decrypt(std::string_view received);

 private:
  const std::string name_;
  SSL* ssl_ = nullptr;
};

}  // namespace kvorum::load
