#include "tools/ctl/peer_list.h"

#include "base/text.h"
#include "tools/client/server_options.h"

namespace kvorum::ctl {

absl::StatusOr<PeerList> parse_peer_list(std::string_view text) {
  PeerList peers;
  for (const std::string_view peer : base::split(text, ", \t\r\n")) {
    const size_t equals = peer.find('=');
    const uint16_t id = base::parse_integer<uint16_t>(peer.substr(0, equals)).value_or(0);
    if (equals == std::string_view::npos || id == 0) {
      return absl::InvalidArgumentError(
          "a node is written id=host:port, with an id from 1 to 65535");
    }
    client::ServerOptions server;
    server.address = peer.substr(equals + 1);
    if (absl::Status status = client::split_address(server); !status.ok()) return status;
    for (const auto& [other_id, address] : peers) {
      if (other_id != id && address != server.address) continue;
      return absl::InvalidArgumentError(
          base::concat(peer, " has the id or the address of ", other_id, "=", address));
    }
    peers.emplace(id, server.address);
  }
  if (peers.empty()) return absl::InvalidArgumentError("the list of nodes is empty");
  return peers;
}

std::string peer_list_text(const PeerList& peers) {
  std::string text;
  for (const auto& [id, address] : peers) {
    text += base::concat(text.empty() ? "" : ",", id, "=", address);
  }
  return text;
}

std::vector<std::string> addresses_of(const PeerList& peers) {
  std::vector<std::string> addresses;
  for (const auto& [id, address] : peers) addresses.push_back(address);
  return addresses;
}

}  // namespace kvorum::ctl
