// The commands of the leader's own clients. They are kept until their replies leave. Those that a
// change of leader undoes are forwarded to the next leader, as if this node had been a follower all
// along. Belongs to the loop.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "server/engine/command/command.h"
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
  // Drops what was noted for an EXEC that did not have to be kept.
  void tick() { watches_ = nullptr; }

 private:
  void switch_watches(Session& session, std::shared_ptr<WatchSet> set);
  void forward(Session& session, std::string_view words, const WatchSpan& watches);
  void seal_in_order(Session& session);

  Node& node_;
  Forwarder& forwarder_;
  // Of the running EXEC.
  bool repeats_transaction_ = false;  // it can be repeated
  std::string transaction_;           // its queued commands
  std::shared_ptr<WatchSet> watches_;
};

}  // namespace kvorum::server
