// How other nodes and other clusters are told from clients, and what TLS demands of them first.
// Their secrets are checked afterwards, by the cluster and by server/links/.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/text.h"
#include "resp/parser.h"
#include "server/engine/host/link_protocol.h"
#include "server/engine/options/cluster_options.h"
#include "server/engine/options/options.h"
#include "server/shell/net/tls/tls_stream.h"

namespace kvorum::server {

inline bool is_between_servers(resp::Arguments arguments) {
  return base::equal_ignoring_case(arguments[0], "replconf");
}

// The sender that a command implies. A node's HELLO and a link's commands need no client slot.
struct Speaker {
  enum Kind : uint8_t { kClient, kGreetingNode, kNode, kLink };
  Kind kind;
  const LinkProtocol* link = nullptr;  // with kLink
};
Speaker speaker_of(resp::Arguments arguments);

// How much one message may hold.
resp::Limits peer_limits();
resp::Limits client_limits(const Options& options);

// True if other nodes or other clusters may connect to this node.
inline bool expects_other_servers(const Options& options) {
  return lists_others(options) || !options.region_secret.empty() || !options.shard_secret.empty();
}

// Why the connection is not accepted as a peer's, as a static text; empty: it is accepted. `tls` is
// null for a plain connection. `dialled_hosts`: the members' hosts, which may differ from those in
// the option peers.
std::string_view peer_refusal(const Options& options, const TlsStream* tls,
                              std::vector<std::string> dialled_hosts);
// Like peer_refusal(), for a link from another cluster.
std::string_view link_refusal(const LinkProtocol& protocol, const Options& options,
                              const TlsStream* tls);

}  // namespace kvorum::server
