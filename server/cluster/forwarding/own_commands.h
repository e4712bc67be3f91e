// The commands of the leader's own clients. They are kept until their replies leave. Those that a
// change of leader undoes are forwarded to the next leader, as if this node had been a follower all
// along. Belongs to the loop.
#pragma once

#include <string>
#include <string_view>

#include "server/engine/session/command.h"
#include "server/engine/session/session.h"

namespace kvorum::server {

class Forwarder;

class OwnCommands {
 public:
  OwnCommands(Node& node, Forwarder& forwarder) : node_(node), forwarder_(forwarder) {}

  // See ForwardedClients.
  void note_transaction(const Session& session);
  void keep(Session& session, const Command& command, resp::Arguments arguments);
  void repeat(Session& session);

 private:
  void forward(Session& session, std::string_view words);
  void seal_in_order(Session& session);

  Node& node_;
  Forwarder& forwarder_;
  // What is kept before the running EXEC: the queued commands, or only WATCH if it watches keys.
  // Empty: it cannot be repeated.
  std::string transaction_;
};

}  // namespace kvorum::server
