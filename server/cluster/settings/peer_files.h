// What the files of each node say, as digests. Tells the peers of this node's files, and keeps what
// they tell of theirs. Belongs to the loop.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <utility>

#include "server/cluster/settings/file_settings.h"
#include "server/cluster/view/cluster_view.h"
#include "server/cluster/wire/peer_message.h"

namespace kvorum::server {

class PeerFiles {
 public:
  // `start`: differs for each process.
  PeerFiles(const ClusterView& cluster, uint64_t start) : cluster_(cluster), start_(start) {}

  void set_own(NodeFiles own);
  void link_ready(storage::NodeId peer) { untold_.insert(peer); }
  void tell_peers();
  [[nodiscard]] bool has_told(storage::NodeId peer) const { return !untold_.contains(peer); }
  void receive(storage::NodeId from, const peer::Files& files);

  // This node and its linked peers. The files of a node that is down may have changed.
  [[nodiscard]] FilesOfNodes linked() const;
  // What the node has told last, also if it is down now; null if it has not.
  [[nodiscard]] const NodeFiles* last_of(storage::NodeId node) const;
  // The peers that have started since the last call.
  [[nodiscard]] FilesOfNodes take_started() { return std::exchange(started_, {}); }
  // Whether any files have been told since the last call.
  [[nodiscard]] bool take_changed() { return std::exchange(changed_, false); }

 private:
  const ClusterView& cluster_;
  const uint64_t start_;
  std::map<storage::NodeId, NodeFiles> files_;  // of this node too; never erased
  std::map<storage::NodeId, uint64_t> starts_;
  FilesOfNodes started_;
  std::set<storage::NodeId> untold_;
  bool changed_ = false;
};

}  // namespace kvorum::server
