// At each machine an operator who changes users and publishes on their channels, and clients that
// log in and try rights which they may have or have had. user_history.h judges them.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "tests/simulation/pinned_client.h"
#include "tests/simulation/simulated_node.h"
#include "tests/simulation/user_history.h"
#include "tests/simulation/world.h"

namespace kvorum::simulation {

class UserClients {
 public:
  struct Shared {
    Deliveries connections;  // for PinnedClient; `paused` ends all asking
    UserHistory history;
    int user = 0;  // the one that is changed
  };

  UserClients(World& world, std::vector<std::unique_ptr<SimulatedNode>>& nodes)
      : world_(world), nodes_(nodes) {}

  void start();
  void stop() { shared_.connections.paused = true; }
  // The nodes that have applied all up to this lsn have the same users, and the last changes.
  void judge(uint64_t committed);

 private:
  World& world_;
  std::vector<std::unique_ptr<SimulatedNode>>& nodes_;
  Shared shared_;
  std::vector<std::unique_ptr<PinnedClient>> clients_;
};

}  // namespace kvorum::simulation
