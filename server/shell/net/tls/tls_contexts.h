// The options of [tls] and their files, checked and ready for connections. Nothing in it changes:
// a reload makes a new one, and a connection keeps the one that it began with.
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

// What a dialling node asks for by ALPN. It proves nothing, but is known before any costly work.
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
  // Why nodes with the same authorities would refuse this one; a static text, or empty.
  std::string_view distrust;
};

// Null if the options ask for no TLS and lack a file that it would need: CONFIG SET may give the
// files one by one. The error names the option. Any thread; it blocks.
absl::StatusOr<std::shared_ptr<const TlsContexts>> load_tls_contexts(const Options& options,
                                                                     int64_t unix_s);

}  // namespace kvorum::server
