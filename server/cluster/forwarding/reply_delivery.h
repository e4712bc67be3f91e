// Gives a client the replies of its forwarded commands, in order. As in Redis, invalidations and
// keyspace events are on their way when the write that has caused them is answered. This node makes
// them, and takes new options and users, when it applies the record. So a reply may wait for that.
// Belongs to the loop.
#pragma once

#include <cstdint>

#include "server/cluster/forwarding/command_queue.h"
#include "server/cluster/forwarding/leader_watches.h"
#include "server/cluster/leadership/read_index.h"
#include "server/cluster/view/cluster_view.h"

namespace kvorum::server {

class ReplyDelivery {
 public:
  ReplyDelivery(Node& node, const ClusterView& cluster, ReadIndex& read_index, CommandQueue& queue,
                LeaderWatches& watches, Session& session)
      : node_(node),
        cluster_(cluster),
        read_index_(read_index),
        queue_(queue),
        watches_(watches),
        session_(session) {}

  // False: the oldest reply waits until this node has applied its record. `from_leader`: the node
  // that has answered still leads. REQUIRES: no command is running.
  bool deliver(bool from_leader);

 private:
  using State = ForwardedCommand::State;

  bool waits_for_apply(const ForwardedCommand& command, bool from_leader);

  Node& node_;
  const ClusterView& cluster_;
  ReadIndex& read_index_;
  CommandQueue& queue_;
  LeaderWatches& watches_;
  Session& session_;
  int64_t held_since_us_ = 0;  // since when the oldest reply awaits its record; 0: it does not
};

}  // namespace kvorum::server
