#include "server/shell/peer_admission.h"

#include "server/engine/options/cluster_options.h"

namespace kvorum::server {

std::string_view peer_refusal(const Options& options, const TlsStream* tls,
                              std::vector<std::string> dialled_hosts) {
  if (tls == nullptr) {
    return options.tls_refuse_plain_peers ? "this node takes other nodes only with TLS" : "";
  }
  if (!tls->claims_to_be_node() || tls->certificate() == nullptr) {
    return "this TLS connection was not opened by a node";
  }
  if (!options.cluster_secret.empty()) return {};
  // Without a secret only the names tell a node's certificate from a client's.
  if (const auto peers = parse_peers(options.peers); peers.ok()) {
    for (const PeerAddress& peer : *peers)
      dialled_hosts.push_back(split_address(peer.address)->host);
  }
  if (tls->is_named_as_node(dialled_hosts)) return {};
  return "the cluster has no secret, and this certificate names none of its nodes";
}

}  // namespace kvorum::server
