// Finds the edits that one node must not make alone: a typing error there could open the cluster to
// anybody, or stop it. Belongs to the loop.
#pragma once

#include <string>
#include <vector>

#include "server/cluster/settings/file_settings.h"
#include "server/cluster/view/cluster_view.h"

namespace kvorum::server {

class Node;

// Those of the `edited` settings that have to wait: until the files of a majority of the voters
// have the same value, or a command has set it. Also unedited options of that kind, if half of the
// nodes have another value. `settings`: what this node's files have now.
[[nodiscard]] std::vector<std::string> edits_to_hold(Node& node, const ClusterView& cluster,
                                                     const FilesOfNodes& files, SettingKind kind,
                                                     const FileSettings& settings,
                                                     const std::vector<std::string>& edited);

}  // namespace kvorum::server
