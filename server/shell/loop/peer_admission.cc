#include "server/shell/loop/peer_admission.h"

#include "server/engine/options/cluster_options.h"

namespace kvorum::server {

namespace {

constexpr std::string_view kNotOpenedByNode = "this TLS connection was not opened by a node";

bool opened_by_node(const TlsStream& tls) {
  return tls.claims_to_be_node() && tls.certificate() != nullptr;
}

}  // namespace

Speaker speaker_of(resp::Arguments arguments) {
  if (!is_between_servers(arguments)) return {Speaker::kClient};
  const std::string_view word = arguments.size() >= 2 ? arguments[1] : "";
  if (const LinkProtocol* link = find_link_protocol(word)) return {Speaker::kLink, link};
  return {base::equal_ignoring_case(word, "hello") ? Speaker::kGreetingNode : Speaker::kNode};
}

std::string_view link_refusal(const LinkProtocol& protocol, const Options& options,
                              const TlsStream* tls) {
  if (tls != nullptr) return opened_by_node(*tls) ? "" : kNotOpenedByNode;
  return options.*protocol.tls ? protocol.needs_tls : "";
}

std::string_view peer_refusal(const Options& options, const TlsStream* tls,
                              std::vector<std::string> dialled_hosts) {
  if (tls == nullptr) {
    return options.tls_refuse_plain_peers ? "this node takes other nodes only with TLS" : "";
  }
  if (!opened_by_node(*tls)) return kNotOpenedByNode;
  if (!options.cluster_secret.empty()) return {};
  // Without a secret only the names tell a node's certificate from a client's.
  if (const auto peers = parse_peers(options.peers); peers.ok()) {
    for (const PeerAddress& peer : *peers)
      dialled_hosts.push_back(split_address(peer.address)->host);
  }
  if (tls->is_named_as_node(dialled_hosts)) return {};
  return "the cluster has no secret, and this certificate names none of its nodes";
}

resp::Limits peer_limits() {
  // The limit for one message from a peer. Longer ones are sent in parts of 64 KiB.
  constexpr size_t kPeerMessageBytes = 1 << 20;
  resp::Limits limits;
  limits.max_arguments = kPeerMessageBytes / 16;
  limits.max_bulk_bytes = limits.max_query_bytes = kPeerMessageBytes;
  return limits;
}

resp::Limits client_limits(const Options& options) {
  resp::Limits limits;
  limits.max_bulk_bytes = options.max_bulk_bytes;
  limits.max_query_bytes = options.max_query_bytes;
  return limits;
}

}  // namespace kvorum::server
