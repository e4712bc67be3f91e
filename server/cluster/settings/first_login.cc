#include "server/cluster/settings/first_login.h"

#include <algorithm>
#include <map>
#include <utility>

#include "server/cluster/settings/edit_applier.h"
#include "server/engine/access/access.h"
#include "server/engine/node.h"
#include "storage/disk/cluster_version.h"

namespace kvorum::server {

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

}  // namespace kvorum::server
