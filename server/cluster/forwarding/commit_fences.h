// Lets a command wait until all that the leader has executed by now is committed. After CLIENT KILL
// or CLIENT PAUSE, no write that was under way can then appear at any node.
// docs/internals/ordering.md, Kills and pauses. Belongs to the loop.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>

#include "server/cluster/forwarding/forwarding_links.h"
#include "server/cluster/view/cluster_view.h"
#include "server/engine/host/turn_clock.h"
#include "server/engine/log/record_log.h"

namespace kvorum::server {

class CommitFences {
 public:
  struct Fence {
    // The leader is asked about a stream that never began, and answers where its log ends.
    uint64_t stream = 0;
    int64_t ask_us = 0;  // when to ask, or ask again; in TurnClock::patience_us()
    std::optional<storage::Position> end = {};
  };

  CommitFences(const ClusterView& cluster, ForwardingLinks& links, const TurnClock& clock,
               const RecordLog& log)
      : cluster_(cluster), links_(links), clock_(clock), log_(log) {}

  // `stream`: an id that no stream has.
  [[nodiscard]] std::shared_ptr<Fence> begin(uint64_t stream);
  // If it has not, this asks the leader when that is due. The question follows all commands that
  // this node has sent there.
  bool has_passed(Fence& fence);
  // True if the message answers a fence.
  bool receive(const peer::Relay& relay);

 private:
  const ClusterView& cluster_;
  ForwardingLinks& links_;
  const TurnClock& clock_;
  const RecordLog& log_;
  std::map<uint64_t, std::weak_ptr<Fence>> open_;  // by stream
};

}  // namespace kvorum::server
