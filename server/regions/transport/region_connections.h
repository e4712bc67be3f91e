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

#include "server/engine/session/command.h"
#include "storage/regions/region_record.h"

namespace kvorum::server {

class Node;
class Session;
struct LinkSetting;

inline constexpr size_t kMaxRegionMessageBytes = storage::kMaxTravellingBytes + (size_t{4} << 20);

// One authenticated connection. Once it has ended, all methods do nothing.
class RegionChannel {
 public:
  virtual ~RegionChannel() = default;
  // Messages arrive whole and in order, or the connection ends. The caller limits how much it has
  // under way. REQUIRES: 1 to kMaxRegionMessageBytes bytes.
  virtual void send(std::string message) = 0;
  // The bytes given to send() that have not been passed to the socket yet.
  [[nodiscard]] virtual size_t queued_bytes() const = 0;
  // Closes the channel after writing what can be written at once. No event follows. If this end has
  // dialled, it does not dial that address again for `pause_us`.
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
    // The names of the other regions, separated by commas. Sent in HELLO to each dialled node.
    std::function<std::string()> members = [] { return std::string(); };
    // This cluster does not serve as a region, but region `by` lists its region-name as a member.
    std::function<void(std::string_view by)> counted_as_member = [](std::string_view) {};
  };
  // Why an address has no connection, in words for an operator.
  struct Trouble {
    std::string address;
    std::string reason;
  };

  static std::unique_ptr<RegionConnections> make(LinkSetting setting);
  virtual ~RegionConnections() = default;

  // Call it each tick, at every node. `name`: this region's name; empty: not a region. While
  // `leads`, connections are accepted and `addresses` are dialled; afterwards all connections close
  // without events. Also sends heartbeats, and closes connections silent for region-timeout-ms.
  virtual void tick(std::string_view name, bool leads,
                    const std::vector<std::string>& addresses) = 0;
  // Hands what was sent in this turn to the sockets.
  virtual void end_turn() = 0;
  // Handles REPLCONF REGION, which another region's leader sends.
  virtual void handle(CommandContext& context) = 0;
  virtual void session_closed(Session& session) = 0;
  // The dialled addresses that fail. Reaching a follower does not count as a failure.
  [[nodiscard]] virtual std::vector<Trouble> troubles() const = 0;
};

// REQUIRES: the node was made with make_regions().
RegionConnections& region_connections_of(Node& node);

}  // namespace kvorum::server
