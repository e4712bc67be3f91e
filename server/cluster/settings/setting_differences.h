// Compares a node's files with the users and options in force, for the alarm settings_differ and
// for INFO. Belongs to the loop.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "server/cluster/settings/file_settings.h"
#include "server/cluster/view/cluster_view.h"

namespace kvorum::server {

class Node;

struct SettingDifference {
  SettingKind kind;
  std::string name;
  std::string_view source;  // of the value in force: "files", "command" or "default"
  bool alarm;               // false: a command has set what the files do not mention
};

// `own`: what this node has read from its files.
[[nodiscard]] std::vector<SettingDifference> find_differences(Node& node,
                                                              const ClusterView& cluster,
                                                              const ByKind<FileSettings>& own,
                                                              const FilesOfNodes& files);

}  // namespace kvorum::server
