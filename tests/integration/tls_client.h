// The client's side of TLS, on blocking sockets, and an authority whose files lie in a directory.
#pragma once

#include <openssl/ssl.h>

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "tests/support/certificates.h"

namespace kvorum::integration {

// Shared by any number of connections and threads.
using TlsContext = std::shared_ptr<SSL_CTX>;

class TlsAuthority {
 public:
  // The directory exists.
  explicit TlsAuthority(std::string directory, const std::string& name = "authority");

  std::string file(const std::string& name) const { return directory_ + "/" + name; }
  std::string own_file() const { return file(name_ + ".crt"); }
  // Writes NAME.crt and NAME.key.
  void issue(const std::string& name, const test_certificates::Request& request = {}) const;
  // The flags of a server with these two files, which trusts this authority.
  std::vector<std::string> server_flags(const std::string& name) const;
  // A client that trusts this authority, and shows NAME.crt unless the name is empty. `version`:
  // TLS1_2_VERSION or another; 0: the newest.
  TlsContext client(const std::string& name, int version = 0) const;

 private:
  const std::string directory_, name_;
  const test_certificates::Certificate own_;
};

// Does not own its socket.
class TlsSession {
 public:
  // Null if the handshake fails. With TLS 1.3 the server's refusal may come only with a read.
  static std::unique_ptr<TlsSession> open(const TlsContext& context, int socket,
                                          SSL_SESSION* resumed = nullptr);
  ~TlsSession();
  TlsSession(const TlsSession&) = delete;
  TlsSession& operator=(const TlsSession&) = delete;

  bool send(std::string_view bytes);
  // One record at most; empty at the end, after an error and after the socket's timeout.
  std::string receive();
  SSL* ssl() const { return ssl_; }

 private:
  explicit TlsSession(SSL* ssl) : ssl_(ssl) {}

  SSL* const ssl_;
};

}  // namespace kvorum::integration
