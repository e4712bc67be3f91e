#include "tests/simulation/simulated_dialler.h"

#include <memory>
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "server/engine/node.h"
#include "tests/simulation/simulated_node.h"
#include "tests/simulation/world.h"

namespace kvorum::simulation {

std::string address_of(Endpoint machine) { return base::concat("node-", machine, ":7000"); }

void SimulatedDialler::tell(Slot slot, SimulatedNetwork::ConnectionId id,
                            std::function<void(Events&)> event) {
  machine_.post([this, slot, id, event = std::move(event)] {
    const auto found = connections_.find(slot);
    if (found == connections_.end() || found->second != id) return;
    machine_.node()->refresh_clock();
    event(channels());
  });
}

Endpoint SimulatedDialler::target_of(Slot slot, const std::string& address) const {
  // The slot of the node's own id is that of its StartProbe.
  const Endpoint peer = machine_.cluster_offset + slot;
  if (kind_ == server::LinkKind::kPeer && peer != machine_.id()) return peer;
  const size_t number_at = address.find('-') + 1;
  const auto target =
      base::parse_integer<Endpoint>(address.substr(number_at, address.find(':') - number_at));
  CHECK(target.has_value() || kind_ != server::LinkKind::kRegion)
      << "no machine has the address " << address;
  return target.value_or(0);  // a client may name any address, and nobody listens at 0
}

void SimulatedDialler::dial(Slot slot, const std::string& address) {
  CHECK(!connections_.contains(slot)) << "dialled twice";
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
  connections_[slot] = *id =
      world_.network.dial(machine_.id(), target_of(slot, address), std::move(end));
}

// Prints a message to a peer for readers of the trace: words and numbers, not the records.
void SimulatedDialler::print_messages(Slot peer, std::string_view bytes) {
  std::string_view word;
  while (const size_t size = whole_message(bytes, word)) {
    std::string line = base::concat("  ", machine_.id(), " > ", peer, " ");
    bool value = false;
    for (size_t at = bytes.find("REPLCONF") + 10; at < size;) {
      const size_t end = bytes.find("\r\n", at);
      const std::string_view text = bytes.substr(at, std::min(end, size) - at);
      if (value && text.size() < 24) line += base::concat(text, " ");
      value = !value;
      at = end + 2;
      if (line.size() > 120) break;
    }
    world_.print(line);
    bytes.remove_prefix(size);
  }
}

bool SimulatedDialler::shows_secret(std::string_view bytes) const {
  if (kind_ == server::LinkKind::kPeer) {
    return bytes.starts_with("*10\r\n$8\r\nREPLCONF\r\n$5\r\nHELLO\r\n") &&
           bytes.find(kClusterSecret) != std::string::npos;
  }
  const server::Options& options = machine_.node()->options().values();
  const std::string& secret =
      kind_ == server::LinkKind::kShard ? options.shard_secret : options.region_secret;
  return !secret.empty() && bytes.find(secret) != std::string::npos;
}

void SimulatedDialler::send(Slot slot, std::string bytes) {
  const auto found = connections_.find(slot);
  CHECK(found != connections_.end()) << "sends without a connection";
  if (shows_secret(bytes)) world_.fail("node ", machine_.id(), " sends a secret");
  world_.trace.add(bytes);
  if (kind_ == server::LinkKind::kPeer && world_.trace.printing()) print_messages(slot, bytes);
  world_.network.send(found->second, Side::kDialler, std::move(bytes));
}

size_t SimulatedDialler::unsent_bytes(Slot slot) {
  const auto found = connections_.find(slot);
  if (found == connections_.end()) return 0;
  return world_.network.unsent_bytes(found->second, Side::kDialler);
}

void SimulatedDialler::hang_up(Slot slot) {
  const auto connection = connections_.extract(slot);
  if (!connection.empty()) world_.network.close(connection.mapped(), Side::kDialler);
}

}  // namespace kvorum::simulation
