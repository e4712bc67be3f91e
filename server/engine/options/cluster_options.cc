#include "server/engine/options/cluster_options.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "server/engine/options/membership_options.h"
#include "server/engine/options/tls_options.h"

namespace kvorum::server {

namespace {

constexpr size_t kMaxIdBytes = 64;
constexpr size_t kMaxSecretBytes = 256;
// The longest name DNS knows.
constexpr size_t kMaxHostBytes = 253;

absl::Status malformed(std::string_view text, std::string_view what) {
  return absl::InvalidArgumentError(
      base::concat("peer '", text, "': ", what, "; a peer is written id=host:port"));
}

bool printable(std::string_view text) {
  return std::all_of(text.begin(), text.end(), [](char c) { return c > ' ' && c < 0x7f; });
}

// Parses the peer and appends it, unless its id or address is taken. Returns the error, or empty.
std::string add_parsed_peer(std::string_view text, std::vector<PeerAddress>& peers) {
  const absl::StatusOr<PeerAddress> parsed = parse_peer(text);
  if (!parsed.ok()) return std::string(parsed.status().message());
  const PeerAddress& peer = *parsed;
  for (const PeerAddress& other : peers) {
    if (other.id == peer.id) {
      return base::concat("two peers have the id ", peer.id.value(), ": ", other.address, " and ",
                          peer.address);
    }
    if (base::equal_ignoring_case(other.address, peer.address)) {
      return base::concat("two peers have the address ", peer.address, ": ", other.id.value(),
                          " and ", peer.id.value());
    }
  }
  peers.push_back(peer);
  return {};
}

std::optional<ClusterProblem> check_peers(const Options& options) {
  std::vector<PeerAddress> seen;
  for (size_t i = 0; i < options.peers.size(); ++i) {
    std::string what = add_parsed_peer(options.peers[i], seen);
    if (!what.empty()) return ClusterProblem{"peers", i, std::move(what)};
  }
  if (!seen.empty() && !lists_itself(options) && !options.members_follow_peers) {
    return ClusterProblem{"peers", 0,
                          base::concat("this node's id, ", options.id, ", is not among the peers: ",
                                       "every node is in its own list")};
  }
  return std::nullopt;
}

std::optional<ClusterProblem> check_names(const Options& options) {
  if (options.cluster_id.size() > kMaxIdBytes || !printable(options.cluster_id)) {
    return ClusterProblem{"cluster-id", 0,
                          base::concat("the cluster's id must be at most ", kMaxIdBytes,
                                       " printable ASCII characters without blanks")};
  }
  if (options.cluster_secret.size() > kMaxSecretBytes) {
    return ClusterProblem{
        "cluster-secret", 0,
        base::concat("the cluster's secret is longer than ", kMaxSecretBytes, " bytes")};
  }
  if (lists_others(options) && options.cluster_id.empty()) {
    return ClusterProblem{"peers", 0,
                          base::concat(options.peers.size(),
                                       " peers need a cluster id: [cluster] id, or --cluster-id")};
  }
  return std::nullopt;
}

std::optional<ClusterProblem> check_quorum(const Options& options) {
  const size_t nodes = std::max<size_t>(options.peers.size(), 1);
  const auto quorum = replication::WriteQuorum::parse(options.write_quorum);
  CHECK(quorum.has_value()) << options.write_quorum;
  if (quorum->needed(nodes) <= nodes) return std::nullopt;
  return ClusterProblem{
      "write-quorum", 0,
      base::concat("write-quorum ", options.write_quorum, " can never be reached by ", nodes,
                   nodes == 1 ? " node" : " nodes")};
}

std::optional<ClusterProblem> check_witness(const Options& options) {
  const auto problem = [](std::string_view text) {
    return ClusterProblem{"witness", 0, base::concat("a witness ", text)};
  };
  if (!options.witness) return std::nullopt;
  if (!lists_others(options)) return problem("needs data nodes: list them in peers");
  if (options.divergence == "merge") return problem("cannot be used with divergence merge");
  if (!options.region_join.empty()) return problem("cannot be part of a region");
  if (!options.restore_from.empty() &&
      static_cast<int64_t>(parse_peers(options.peers)->front().id.value()) == options.id) {
    return problem(
        "cannot restore an archive, as the lowest id in peers has to: give it the highest id");
  }
  return std::nullopt;
}

}  // namespace

std::optional<HostAndPort> split_address(std::string_view address) {
  const size_t colon = address.rfind(':');
  if (colon == std::string_view::npos) return std::nullopt;
  std::string_view host = address.substr(0, colon);
  const std::optional<uint16_t> port = base::parse_integer<uint16_t>(address.substr(colon + 1));
  if (host.starts_with('[') && host.ends_with(']')) {
    host = host.substr(1, host.size() - 2);
  } else if (host.find(':') != std::string_view::npos) {
    return std::nullopt;  // an IPv6 address needs its brackets
  }
  if (host.empty() || host.size() > kMaxHostBytes || !printable(host) || !port || *port == 0) {
    return std::nullopt;
  }
  return HostAndPort{std::string(host), *port};
}

absl::StatusOr<PeerAddress> parse_peer(std::string_view text) {
  const size_t equals = text.find('=');
  if (equals == std::string_view::npos) return malformed(text, "there is no '='");
  const std::optional<uint16_t> id = base::parse_integer<uint16_t>(text.substr(0, equals));
  if (!id || *id == 0) return malformed(text, "the id is not a number from 1 to 65535");
  const std::string_view address = text.substr(equals + 1);
  if (!split_address(address)) return malformed(text, "the address is not host:port");
  return PeerAddress{storage::NodeId{*id}, std::string(address)};
}

absl::StatusOr<std::vector<PeerAddress>> parse_peers(std::span<const std::string> texts) {
  std::vector<PeerAddress> peers;
  for (const std::string& text : texts) {
    const std::string error = add_parsed_peer(text, peers);
    if (!error.empty()) return absl::InvalidArgumentError(error);
  }
  std::sort(peers.begin(), peers.end(),
            [](const PeerAddress& a, const PeerAddress& b) { return a.id < b.id; });
  return peers;
}

bool lists_node(const Options& options, int64_t id) {
  return std::ranges::any_of(options.peers, [&](const std::string& text) {
    const absl::StatusOr<PeerAddress> peer = parse_peer(text);
    return peer.ok() && static_cast<int64_t>(peer->id.value()) == id;
  });
}

bool lists_itself(const Options& options) { return lists_node(options, options.id); }

bool lists_others(const Options& options) {
  return options.peers.size() > 1 || (options.peers.size() == 1 && !lists_itself(options));
}

std::optional<ClusterProblem> check_timing(const Options& options) {
  if (options.heartbeat_ms * 3 < options.election_timeout_ms) return std::nullopt;
  return ClusterProblem{
      "heartbeat-ms", 0,
      base::concat("heartbeat-ms (", options.heartbeat_ms, ") must be less than a third of ",
                   "election-timeout-ms (", options.election_timeout_ms, ")")};
}

std::optional<ClusterProblem> check_cluster_options(const Options& options) {
  std::optional<ClusterProblem> problem = check_peers(options);
  if (!problem) problem = check_names(options);
  if (!problem) problem = check_timing(options);
  if (!problem) problem = check_quorum(options);
  if (!problem) problem = check_witness(options);
  return problem;
}

replication::Membership configured_membership(const Options& options) {
  replication::Membership membership;
  const auto peers = parse_peers(options.peers);
  CHECK(peers.ok());  // checked at start
  for (const PeerAddress& peer : *peers) {
    membership.members.push_back({peer.id, peer.address, {}, true});
  }
  copy_to_membership(options, membership);
  return membership;
}

std::vector<std::string> cluster_warnings(const Options& options) {
  std::vector<std::string> warnings;
  const absl::StatusOr<std::vector<PeerAddress>> peers = parse_peers(options.peers);
  CHECK(peers.ok());
  bool all_loopback = true;
  for (const PeerAddress& peer : *peers) {
    const HostAndPort where = *split_address(peer.address);
    all_loopback = all_loopback && is_loopback_host(where.host);
    if (static_cast<int64_t>(peer.id.value()) == options.id && !listens_on(options, where.port)) {
      const bool closed = main_port(options) == 0;
      warnings.push_back(base::concat(
          "this node listens on port ", main_port(options), ", its peers reach it on port ",
          where.port,
          closed ? ": set port or tls-port" : ": this only works with port forwarding"));
    }
  }
  const auto quorum = replication::WriteQuorum::parse(options.write_quorum);
  if (options.divergence == "merge" && quorum->needed(peers->size()) >= peers->size() / 2 + 1) {
    warnings.push_back(
        "divergence merge has no effect: with a write-quorum of a majority or more, no "
        "acknowledged write is lost");
  }
  if (peers->size() > 1 && options.port == 0 && options.tls_port != 0 && !dials_with_tls(options)) {
    warnings.push_back(
        "this node takes only TLS, but connects to its peers without TLS: set tls-replication");
  }
  if (!all_loopback && options.cluster_secret.empty()) {
    warnings.push_back(
        "the cluster has no secret: anybody who reaches this port can pose as one of its nodes. "
        "Set cluster-secret on all nodes");
  }
  return warnings;
}

std::optional<std::string> join_address(std::string_view host, std::string_view port) {
  const bool bare_ipv6 = host.find(':') != std::string_view::npos && !host.starts_with('[');
  const std::string address =
      bare_ipv6 ? base::concat("[", host, "]:", port) : base::concat(host, ":", port);
  return split_address(address) ? std::optional(address) : std::nullopt;
}

bool is_loopback_host(std::string_view host) {
  return host == "localhost" || host == "::1" || host.starts_with("127.");
}

}  // namespace kvorum::server
