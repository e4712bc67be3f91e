// The connections that a simulated process opens to other regions.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <string>

#include "server/engine/host/dialler.h"
#include "tests/simulation/simulated_network.h"

namespace kvorum::simulation {

class SimulatedNode;
struct World;

// "host:port" of a machine.
[[nodiscard]] std::string address_of(Endpoint machine);

class SimulatedRegionDialler final : public server::Dialler {
 public:
  SimulatedRegionDialler(World& world, SimulatedNode& machine) : world_(world), machine_(machine) {}

  // REQUIRES: address_of() has given the address.
  void dial(Slot slot, const std::string& address) override;
  void send(Slot slot, std::string bytes) override;
  size_t unsent_bytes(Slot slot) override;
  void hang_up(Slot slot) override;

 private:
  // At the node's next turn, unless the connection is gone by then.
  void tell(Slot slot, SimulatedNetwork::ConnectionId id, std::function<void(Events&)> event);

  World& world_;
  SimulatedNode& machine_;
  std::map<Slot, SimulatedNetwork::ConnectionId> connections_;
};

}  // namespace kvorum::simulation
