// The connections that a simulated process opens.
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

class SimulatedDialler final : public server::Dialler {
 public:
  SimulatedDialler(World& world, SimulatedNode& machine, server::LinkKind kind)
      : world_(world), machine_(machine), kind_(kind) {}

  // A peer is found by its slot. REQUIRES, for a region: address_of() has given the address.
  void dial(Slot slot, const std::string& address) override;
  void send(Slot slot, std::string bytes) override;
  size_t unsent_bytes(Slot slot) override;
  void hang_up(Slot slot) override;

 private:
  // At the node's next turn, unless the connection is gone by then.
  void tell(Slot slot, SimulatedNetwork::ConnectionId id, std::function<void(Events&)> event);
  [[nodiscard]] Endpoint target_of(Slot slot, const std::string& address) const;
  [[nodiscard]] bool shows_secret(std::string_view bytes) const;
  void print_messages(Slot peer, std::string_view bytes);

  World& world_;
  SimulatedNode& machine_;
  const server::LinkKind kind_;
  std::map<Slot, SimulatedNetwork::ConnectionId> connections_;
};

}  // namespace kvorum::simulation
