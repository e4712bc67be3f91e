#include "server/cluster/commands/shown_members.h"

#include "absl/strings/str_format.h"
#include "server/cluster/commands/follower_view.h"
#include "server/cluster/core/cluster_of.h"
#include "server/engine/node.h"

namespace kvorum::server {

using storage::NodeId;

std::string member_name(const Node& node, NodeId id) {
  return member_name(node.replication_id(), id);
}

std::string member_name(const std::string& replication_id, NodeId id) {
  return absl::StrFormat("%04x%s", id.value(), replication_id.substr(0, 36));
}

std::string_view sentinel_name(const Options& options) {
  return options.sentinel_name.empty() ? options.cluster_id : options.sentinel_name;
}

NodeId leader_for_clients(const ClusterView& cluster) {
  if (!cluster.started() || cluster.removed()) return NodeId{0};
  const bool there = cluster.leads() || cluster.ready_link(cluster.leader()) != nullptr;
  return there ? cluster.leader() : NodeId{0};
}

bool member_is_up(Node& node, NodeId id) {
  const Cluster& cluster = cluster_of(node);
  if (id == cluster.identity().node) return true;
  return cluster.ready_link(id) != nullptr && !cluster.standings().is_silent(id);
}

HostAndPort address_for_client(Node& node, const Session& session, std::string_view recorded) {
  if (!recorded.empty()) return address_of(recorded);
  if (!session.connection.unix_socket) return address_of(session.connection.local_address);
  // Such a client is on this machine, and the reply has no place for a path.
  const Options& options = node.options().values();
  return {"127.0.0.1", static_cast<uint16_t>(options.port != 0 ? options.port : options.tls_port)};
}

}  // namespace kvorum::server
