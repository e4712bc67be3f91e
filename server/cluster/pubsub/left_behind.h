// Keeps in the log which nodes may lack a message whose PUBLISH was answered. Only the leader that
// has the message can send it again. So the next leader reads the list, and tells those nodes to
// disconnect their subscribers. docs/internals/replication.md, Published messages. Belongs to the
// loop.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "server/cluster/pubsub/message_receiver.h"
#include "server/cluster/pubsub/message_sender.h"
#include "server/cluster/view/cluster_view.h"
#include "server/cluster/wire/packed_messages.h"
#include "server/engine/keys/task_context.h"

namespace kvorum::server {

// The nodes in the list, as far as this keyspace knows.
std::vector<storage::NodeId> nodes_left_behind(const storage::Keyspace& keyspace);

class LeftBehind {
 public:
  LeftBehind(const ClusterView& cluster, TaskContext& task, MessageSender& sender,
             MessageReceiver& receiver)
      : cluster_(cluster), task_(task), sender_(sender), receiver_(receiver) {}

  void began_leading();
  // REQUIRES: this node leads.
  void tick();
  // A node is about to leave the list. A hand-over waits for that, or its subscribers would be
  // disconnected needlessly.
  [[nodiscard]] bool is_changing() const;
  // Tells the nodes of a gap, in order with the messages. REQUIRES: this node leads.
  void announce(const peer::Gap& gap);

 private:
  // For each node in the list: the marker that it has to confirm to leave it. 0: none yet, as the
  // node does not keep up.
  using Markers = std::map<storage::NodeId, uint64_t>;

  const ClusterView& cluster_;
  TaskContext& task_;
  MessageSender& sender_;
  MessageReceiver& receiver_;
  Markers listed_;
};

}  // namespace kvorum::server
