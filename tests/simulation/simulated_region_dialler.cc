#include "tests/simulation/simulated_region_dialler.h"

#include <memory>
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "server/engine/node.h"
#include "tests/simulation/simulated_node.h"
#include "tests/simulation/world.h"

namespace kvorum::simulation {

std::string address_of(Endpoint machine) { return base::concat("node-", machine, ":7000"); }

void SimulatedRegionDialler::tell(Slot slot, SimulatedNetwork::ConnectionId id,
                                  std::function<void(Events&)> event) {
  machine_.post([this, slot, id, event = std::move(event)] {
    const auto found = connections_.find(slot);
    if (found == connections_.end() || found->second != id) return;
    machine_.node()->refresh_clock();
    event(machine_.node()->regions().dialler_events());
  });
}

void SimulatedRegionDialler::dial(Slot slot, const std::string& address) {
  CHECK(!connections_.contains(slot)) << "dialled twice";
  const size_t number_at = address.find('-') + 1;
  const auto target =
      base::parse_integer<Endpoint>(address.substr(number_at, address.find(':') - number_at));
  CHECK(target.has_value()) << "no machine has the address " << address;
  auto id = std::make_shared<SimulatedNetwork::ConnectionId>(0);
  ConnectionEnd end;
  end.connected = [this, slot, id] {
    tell(slot, *id, [slot](Events& events) { events.connected(slot); });
  };
  end.received = [this, slot, id](std::string bytes) {
    tell(slot, *id,
         [slot, bytes = std::move(bytes)](Events& events) { events.received(slot, bytes); });
  };
  end.taken = [this, slot, id] { tell(slot, *id, [slot](Events& events) { events.sent(slot); }); };
  end.closed = [this, slot, id](std::string_view reason) {
    tell(slot, *id, [this, slot, reason = std::string(reason)](Events& events) {
      connections_.erase(slot);
      events.closed(slot, reason);
    });
  };
  connections_[slot] = *id = world_.network.dial(machine_.id(), *target, std::move(end));
}

void SimulatedRegionDialler::send(Slot slot, std::string bytes) {
  const auto found = connections_.find(slot);
  CHECK(found != connections_.end()) << "sends without a connection";
  const std::string& secret = machine_.node()->options().values().region_secret;
  if (!secret.empty() && bytes.find(secret) != std::string::npos) {
    world_.fail("node ", machine_.id(), " sends the regions' secret");
  }
  world_.trace.add(bytes);
  world_.network.send(found->second, Side::kDialler, std::move(bytes));
}

size_t SimulatedRegionDialler::unsent_bytes(Slot slot) {
  const auto found = connections_.find(slot);
  if (found == connections_.end()) return 0;
  return world_.network.unsent_bytes(found->second, Side::kDialler);
}

void SimulatedRegionDialler::hang_up(Slot slot) {
  const auto connection = connections_.extract(slot);
  if (!connection.empty()) world_.network.close(connection.mapped(), Side::kDialler);
}

}  // namespace kvorum::simulation
