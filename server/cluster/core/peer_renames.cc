#include "server/cluster/core/peer_renames.h"

#include <utility>
#include <vector>

#include "base/text.h"
#include "server/cluster/settings/file_settings.h"
#include "server/engine/node.h"

namespace kvorum::server {

PeerRenames::PeerRenames(Node& node, const ClusterView& cluster, Standings& standings,
                         std::function<void()> commands_disabled)
    : node_(node),
      options_(node.options()),
      cluster_(cluster),
      standings_(standings),
      commands_disabled_(std::move(commands_disabled)) {}

PeerRenames::~PeerRenames() {
  if (!adopted_.empty()) options_.set_command_names(own_names());
}

void PeerRenames::update() {
  announce_own();
  std::set<std::string> wanted;
  for (const auto& [id, standing] : standings_.others()) {
    if (standing.renamed.empty() || !is_in_cluster(id)) continue;
    for (const std::string& name : standing.renamed) {
      if (adopted_.contains(name) || !options_.values().command_names.contains(name))
        wanted.insert(name);
    }
  }
  if (wanted == adopted_) return;
  CommandNames names = own_names();
  for (const std::string& name : wanted) names.emplace(name, std::string());
  options_.set_command_names(std::move(names));
  adopted_ = std::move(wanted);
  if (adopted_.empty()) {
    node_.host().log(LogLevel::kInfo, "no command is disabled because of other members any more");
    return;
  }
  commands_disabled_();
  const std::vector<std::string> listed(adopted_.begin(), adopted_.end());
  node_.host().log(LogLevel::kWarning,
                   base::concat("other members have rename-command lines that this node lacks, so "
                                "these commands are disabled here: ",
                                list_of_names(listed)));
}

// Waits for the cluster's version: nodes of a running cluster may differ on purpose, and a rolling
// upgrade must not take commands away from their clients.
void PeerRenames::announce_own() {
  if (announced_ || !cluster_.started() || cluster_.version() < peer::Standing::kRenamedSince)
    return;
  announced_ = true;
  std::vector<std::string> renamed;
  const CommandNames own = own_names();
  for (const auto& [name, command] : own) {
    if (node_.commands().find(name) != nullptr) renamed.push_back(name);
  }
  standings_.set_renamed(std::move(renamed));
}

// A member that is down still counts. A node that is catching up may not know all members yet.
bool PeerRenames::is_in_cluster(storage::NodeId id) const {
  return !cluster_.started() || id == cluster_.elected() || cluster_.ready_link(id) != nullptr ||
         cluster_.membership().find(id) != nullptr;
}

CommandNames PeerRenames::own_names() const {
  CommandNames names = options_.values().command_names;
  for (const std::string& name : adopted_) names.erase(name);
  return names;
}

}  // namespace kvorum::server
