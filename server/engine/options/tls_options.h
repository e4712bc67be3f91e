// What the options of [tls] and the ports mean together. Pure functions, any thread.
#pragma once

#include <cstdint>

#include "server/engine/options/options.h"

namespace kvorum::server {

// This node connects to the other nodes with TLS.
inline bool dials_with_tls(const Options& options) {
  return options.tls_replication || options.tls_cluster;
}

// This node connects with TLS to a source (REPLICAOF) and to the target of MIGRATE.
inline bool dials_source_with_tls(const Options& options) {
  return options.source_tls == "auto" ? dials_with_tls(options) : options.source_tls == "yes";
}

// This node opens TLS connections to nodes, other clusters or a source, so it needs a certificate.
inline bool opens_tls_connections(const Options& options) {
  return dials_with_tls(options) || options.region_tls || options.shard_tls ||
         dials_source_with_tls(options);
}

// The port that stands for this node where only one can be named; 0: it has no TCP port.
inline int64_t main_port(const Options& options) {
  return options.port != 0 ? options.port : options.tls_port;
}

inline bool listens_on(const Options& options, int64_t port) {
  return port == options.port || port == options.tls_port;
}

}  // namespace kvorum::server
