// OpenSSL contexts built from the [tls] options and their files. Immutable: a reload makes new
// ones, and a connection keeps those that it began with.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>

#include "absl/status/statusor.h"
#include "server/engine/host/host.h"
#include "server/engine/options/options.h"
#include "server/shell/net/tls/openssl.h"

namespace kvorum::server {

// The ALPN name that a connecting node offers. Unauthenticated, but known before any costly work.
inline constexpr std::string_view kNodeProtocol = "kvorum-node";
// The longest chain of certificates that the other side may send.
inline constexpr size_t kMaxChainBytes = 32 * 1024;

struct TlsContexts {
  // A certificate of this node, with its key and chain.
  struct Side {
    OpenSslPointer<SSL_CTX> context;
    X509* certificate = nullptr;  // belongs to the context
    CertificateFigures figures;
    int64_t valid_from_s = 0;

    bool valid_at(int64_t unix_s) const {
      return valid_from_s <= unix_s && unix_s < figures.expires_at_s;
    }
  };

  Side accepting, dialling;
  CertificateFigures authority;
  bool verifies_peer_name = true;
  // Why this node's own CAs reject its certificate; a static string, or empty.
  std::string_view distrust;
};

// Null if the options ask for no TLS and lack a file that it would need: CONFIG SET may give the
// files one by one. The error names the option. Any thread; it blocks.
absl::StatusOr<std::shared_ptr<const TlsContexts>> load_tls_contexts(const Options& options,
                                                                     int64_t unix_s);

}  // namespace kvorum::server
