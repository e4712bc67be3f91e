#include "server/cluster/settings/first_login.h"

#include <algorithm>
#include <map>
#include <utility>

#include "server/cluster/settings/edit_applier.h"
#include "server/engine/access/access.h"
#include "server/engine/dispatch/uncommitted_settings.h"
#include "server/engine/node.h"
#include "storage/disk/cluster_version.h"

namespace kvorum::server {
namespace {

// True if a member in `files` has a password or users, which the log lacks and is going to get.
bool login_is_on_its_way(Node& node, const ClusterView& cluster, const FilesOfNodes& files) {
  const Users& users = node.access().users();
  const bool takes_password = users.password().is_shared() && !users.password().in_log();
  const bool takes_users = !users.in_log() && node.region_status().writes_users &&
                           node.cluster_status().version >= storage::kClusterPasswordVersion;
  return std::ranges::any_of(files, [&](const auto& each) {
    if (cluster.membership().find(each.first) == nullptr) return false;
    return (takes_password && each.second->requirepass.has_value()) ||
           (takes_users && each.second->has_users);
  });
}

void write_first_password(Node& node, const ClusterView& cluster, const FilesOfNodes& files) {
  // By password: how many voters have it, and whether the leader does.
  std::map<PasswordHash, std::pair<int, bool>> support;
  for (const auto& [id, told] : files) {
    const replication::Member* member = cluster.membership().find(id);
    if (member == nullptr || !told->requirepass.has_value()) continue;
    auto& [voters, at_leader] = support[*told->requirepass];
    voters += member->voter ? 1 : 0;
    at_leader |= id == cluster.identity().node;
  }
  if (support.empty() || !may_write_settings(node)) return;
  const auto chosen =
      std::ranges::max_element(support, {}, [](const auto& each) { return each.second; });
  // Edits from before this format version, or from before a restore, were never in force here.
  forget_password_edits(node);
  set_cluster_password(node, chosen->first);
  node.access().refresh();
  node.keys().changes().seal();
  node.host().log(LogLevel::kInfo, "requirepass is written to the log, and holds for all members");
}

bool knows_login_of_cluster(Node& node, const ClusterView& cluster, const PeerFiles& peers,
                            const FileReading& reading) {
  if (has_uncommitted_users(node)) return false;
  const ClusterPassword& password = node.access().users().password();
  if (password.in_log() && reading.password_is_edited &&
      password.current() != requirepass_of(node.options().values().requirepass)) {
    return false;
  }
  const bool has_heard_leader = node.access().logins().update_sure_until() > 0;
  if (!reading.is_new_directory) {
    // The password may have been withdrawn while this node was down.
    return !password.in_log() || has_heard_leader || cluster.outage() || cluster.removed() ||
           cluster.only_voter();
  }
  const FilesOfNodes files = peers.linked();
  if (login_is_on_its_way(node, cluster, files)) return false;
  const bool takes_login_from_files = cluster.version() >= storage::kClusterPasswordVersion;
  if (has_heard_leader && (!takes_login_from_files || reading.knows_other_files())) return true;
  // Without a leader, it is enough to have applied the record that made this node a member.
  const replication::Member* self = cluster.membership().find(cluster.identity().node);
  return self != nullptr && self->instance == cluster.identity().instance &&
         node.log().applied().lsn >= cluster.replica().membership_lsn() &&
         (!takes_login_from_files || files.size() >= node.cluster_status().members);
}

}  // namespace

void bring_first_password(Node& node, const ClusterView& cluster, const PeerFiles& peers,
                          const FileReading& reading) {
  const ClusterPassword& password = node.access().users().password();
  if (cluster.version() >= storage::kClusterPasswordVersion && cluster.leads() &&
      password.is_shared() && !password.in_log() &&
      (cluster.only_voter() || reading.knows_other_files())) {
    write_first_password(node, cluster, peers.linked());
  }
}

bool must_report_first_users(Node& node, const ClusterView& cluster) {
  const Users& users = node.access().users();
  return cluster.version() >= storage::kClusterPasswordVersion && !cluster.leads() &&
         users.in_files() && !users.in_log() && node.region_status().writes_users;
}

void notice_cluster_login(Node& node, const ClusterView& cluster, const PeerFiles& peers,
                          const FileReading& reading) {
  if (!node.access().logins().knows_cluster_login() &&
      knows_login_of_cluster(node, cluster, peers, reading)) {
    node.access().cluster_login_is_known();
  }
}

}  // namespace kvorum::server
