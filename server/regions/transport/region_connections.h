// Connections between the leaders of regions: dialling, proving the secret, and whole messages in
// both directions. What the messages say is up to the caller (links/). Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "server/engine/host/dialler.h"
#include "server/engine/session/command.h"
#include "storage/regions/region_record.h"

namespace kvorum::server {

class Node;
class Session;

inline constexpr size_t kMaxRegionMessageBytes = storage::kMaxTravellingBytes + (size_t{4} << 20);

// One connection whose other end has proven the secret. After its end all functions do nothing.
class RegionChannel {
 public:
  virtual ~RegionChannel() = default;
  // Messages arrive whole and in order, or the connection ends. The caller limits how much it has
  // under way. REQUIRES: 1 to kMaxRegionMessageBytes bytes.
  virtual void send(std::string message) = 0;
  // Of what was sent, and still waits for the socket.
  [[nodiscard]] virtual size_t queued_bytes() const = 0;
  // Ends it after what was sent, as far as that can be delivered at once. No event follows. If this
  // end has dialled, it does not dial that address again for `pause_us`.
  virtual void close(int64_t pause_us) = 0;
  [[nodiscard]] virtual bool dialled() const = 0;
  [[nodiscard]] virtual const std::string& address() const = 0;  // of the other end
};

class RegionConnections {
 public:
  // Never called from inside a function of RegionChannel, nor while a record is open.
  struct Events {
    std::function<void(std::shared_ptr<RegionChannel> channel)> opened;
    std::function<void(RegionChannel& channel, std::string message)> received;
    std::function<void(RegionChannel& channel, std::string_view reason)> closed;
    // False: there is a link to the region of this name, so its other nodes need not be dialled.
    std::function<bool(std::string_view name)> wanted;
    // The names of the other regions, separated by commas. Whoever is dialled is told them.
    std::function<std::string()> members = [] { return std::string(); };
    // This cluster does not serve as a region, but the region `by` counts one of its region-name.
    std::function<void(std::string_view by)> counted_as_member = [](std::string_view) {};
  };
  // Why an address has no connection, in words for an operator.
  struct Trouble {
    std::string address;
    std::string reason;
  };

  static std::unique_ptr<RegionConnections> make(Node& node, Events events);
  virtual ~RegionConnections() = default;

  // At every node, with each tick. `name`: this region's; empty: it is none. `leads`: connections
  // are accepted, and `addresses` are dialled again and again. When that ends, all connections end,
  // without events. Closes those that have been silent for region-timeout-ms, and keeps idle ones
  // alive.
  virtual void tick(std::string_view name, bool leads,
                    const std::vector<std::string>& addresses) = 0;
  // Hands what was sent in this turn to the sockets.
  virtual void end_turn() = 0;
  // The handler of the command by which another region's leader speaks to this node.
  virtual void handle(CommandContext& context) = 0;
  virtual void session_closed(Session& session) = 0;
  virtual Dialler::Events& dialler_events() = 0;
  // Of the addresses that are dialled. A node that merely does not lead is no trouble.
  [[nodiscard]] virtual std::vector<Trouble> troubles() const = 0;
};

// Of a node that has the part for regions.
RegionConnections& region_connections_of(Node& node);

}  // namespace kvorum::server
