// Sends a CLIENT KILL to a node that could not be reached at the time, once it can. Otherwise the
// clients of a user who was locked out would stay connected there. Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "server/cluster/requests/node_requests.h"
#include "server/cluster/view/cluster_view.h"
#include "server/engine/host/turn_clock.h"

namespace kvorum::server {

class MissedKills {
 public:
  using Words = std::vector<std::string>;
  static constexpr size_t kMostKills = 1000;

  MissedKills(const ClusterView& cluster, NodeRequests& requests, const TurnClock& clock)
      : cluster_(cluster), requests_(requests), clock_(clock) {}

  // False: too many are kept already, or the command is too long. REQUIRES: it has no MAXAGE.
  [[nodiscard]] bool keep(storage::NodeId peer, const Words& command);
  void tick();

 private:
  struct Kill {
    int64_t missed_us = 0;
    int64_t next_try_us = 0;
    std::shared_ptr<const NodeRequests::Call> call = {};
  };

  const ClusterView& cluster_;
  NodeRequests& requests_;
  const TurnClock& clock_;
  std::map<std::pair<storage::NodeId, Words>, Kill> kills_;
};

}  // namespace kvorum::server
