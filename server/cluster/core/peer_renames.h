// Makes rename-command hold at a node that lacks the line: a command that another member has
// renamed or disabled is disabled here, unless this node has its own line for it. A node announces
// only its own lines, so a command is back when the last node has restarted without the line. New
// names may be secrets, and are not announced. Belongs to the loop.
#pragma once

#include <functional>
#include <set>
#include <string>

#include "server/cluster/core/standings.h"
#include "server/cluster/view/cluster_view.h"
#include "server/engine/options/command_names.h"
#include "server/engine/options/options.h"

namespace kvorum::server {

class Node;

class PeerRenames {
 public:
  PeerRenames(Node& node, const ClusterView& cluster, Standings& standings,
              std::function<void()> commands_disabled);
  // Leaves only the own lines in the options, as another node may be started with them.
  ~PeerRenames();
  PeerRenames(const PeerRenames&) = delete;
  PeerRenames& operator=(const PeerRenames&) = delete;

  // At any time, but not from a client's command: its name may point into the options.
  void update();

 private:
  void announce_own();
  [[nodiscard]] bool is_in_cluster(storage::NodeId id) const;
  [[nodiscard]] CommandNames own_names() const;

  Node& node_;
  OptionTable& options_;
  const ClusterView& cluster_;
  Standings& standings_;
  const std::function<void()> commands_disabled_;
  std::set<std::string> adopted_;  // disabled in the options only because of other members
  bool announced_ = false;
};

}  // namespace kvorum::server
