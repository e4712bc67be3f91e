// Connections between the leaders of clusters: dialling, proving the secret, and whole messages in
// both directions. What the messages say is up to the caller. Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "server/engine/command/command.h"

namespace kvorum::server {

class Session;
struct LinkSetting;

// One authenticated connection. Once it has ended, all methods do nothing.
class LinkChannel {
 public:
  virtual ~LinkChannel() = default;
  // Messages arrive whole and in order, or the connection ends. The caller limits how much it has
  // under way. REQUIRES: 1 to LinkProtocol::max_message_bytes bytes.
  virtual void send(std::string message) = 0;
  // The bytes given to send() that have not been passed to the socket yet.
  [[nodiscard]] virtual size_t queued_bytes() const = 0;
  // Closes the channel after writing what can be written at once. No event follows. If this end has
  // dialled, it does not dial that address again for `pause_us`.
  virtual void close(int64_t pause_us) = 0;
  [[nodiscard]] virtual bool dialled() const = 0;
  [[nodiscard]] virtual const std::string& address() const = 0;  // of the other end
};

class LeaderConnections {
 public:
  // Never called from inside a function of LinkChannel, nor while a record is open.
  struct Events {
    std::function<void(std::shared_ptr<LinkChannel> channel)> opened;
    std::function<void(LinkChannel& channel, std::string message)> received;
    std::function<void(LinkChannel& channel, std::string_view reason)> closed;
    // False: there is a link to the cluster of this name, so its other nodes need not be dialled.
    std::function<bool(std::string_view name)> wanted;
    // The names of the other clusters, separated by commas. Sent in HELLO to each dialled node.
    std::function<std::string()> members = [] { return std::string(); };
    // The name that this cluster would have, to be looked for among a dialler's `members`.
    std::function<std::string()> configured_name = [] { return std::string(); };
    // This cluster takes no part, but cluster `by` lists its configured_name as a member.
    std::function<void(std::string_view by)> counted_as_member = [](std::string_view) {};
    // True if this cluster takes part, even if tick() has not been given its name yet.
    std::function<bool()> takes_part = [] { return false; };
    // What a follower tells a dialler; may be empty.
    std::function<std::string()> leader_address = [] { return std::string(); };
    // A dialled node has proven the secret. `leader`: its leader_address.
    std::function<void(const std::string& address, std::string_view name, std::string_view leader)>
        answered = [](const std::string&, std::string_view, std::string_view) {};
  };
  // Why an address has no connection, in words for an operator.
  struct Trouble {
    std::string address;
    std::string reason;
  };

  static std::unique_ptr<LeaderConnections> make(LinkSetting setting);
  virtual ~LeaderConnections() = default;

  // Call it each tick, at every node. `name`: this cluster's; empty: it takes no part. While
  // `leads`, connections are accepted and `addresses` are dialled; afterwards all connections close
  // without events. Also sends heartbeats, and closes connections silent for the timeout.
  virtual void tick(std::string_view name, bool leads,
                    const std::vector<std::string>& addresses) = 0;
  // Hands what was sent in this turn to the sockets.
  virtual void end_turn() = 0;
  // Handles the REPLCONF that another cluster's leader sends.
  virtual void handle(CommandContext& context) = 0;
  virtual void session_closed(Session& session) = 0;
  // The dialled addresses that fail. Reaching a follower does not count as a failure.
  [[nodiscard]] virtual std::vector<Trouble> troubles() const = 0;
};

}  // namespace kvorum::server
