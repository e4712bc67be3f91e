// What TLS demands of a connection before it may say that it is another node. The cluster's secret
// is checked afterwards, by the cluster.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "server/engine/options/options.h"
#include "server/shell/net/tls/tls_stream.h"

namespace kvorum::server {

// Why it may not, as a static text; empty: it may. `tls` is null for a plain connection.
// `dialled_hosts` are those of the members, which may be others than those of the option peers.
std::string_view peer_refusal(const Options& options, const TlsStream* tls,
                              std::vector<std::string> dialled_hosts);

}  // namespace kvorum::server
