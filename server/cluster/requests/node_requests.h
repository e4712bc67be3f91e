// Runs an operator's command at the node that it concerns, and brings the reply back: SCRIPT KILL
// at the busy node, CLIENT KILL at the client's. A request is sent once, on the short queue.
// Belongs to the loop.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "server/cluster/requests/busy_nodes.h"
#include "server/cluster/view/cluster_view.h"
#include "server/cluster/wire/peer_message.h"
#include "server/engine/session/command.h"
#include "server/engine/session/session.h"

namespace kvorum::server {

class NodeRequests final : private SessionOwner {
 public:
  // A request under way. Nobody waits for its answer when the last pointer to it is gone.
  struct Call {
    uint64_t number = 0;
    storage::NodeId to{0};
    std::optional<std::string> reply = {};
    bool lost = false;  // with a connection: it may have been executed

    bool over() const { return reply.has_value() || lost; }
  };

  // `first_number` differs from process to process, as an answer may outlive the one that asked.
  // Requests are executed by their commands' handlers, which need the whole node.
  NodeRequests(Node& node, const ClusterView& cluster, BusyNodes& busy_nodes, uint64_t first_number)
      : node_(node), cluster_(cluster), busy_nodes_(busy_nodes), number_(first_number) {}

  // --- Asking.
  // Null unless the link is up, and the node's build knows requests.
  PeerLink* link_to(storage::NodeId node) const {
    return cluster_.link_since(node, peer::Request::kSince);
  }
  // REQUIRES: link_to(to).
  [[nodiscard]] std::shared_ptr<const Call> ask(storage::NodeId to, resp::Arguments words,
                                                resp::Protocol protocol);
  // The same for another kind of message, which the caller sends with the call's number.
  [[nodiscard]] std::shared_ptr<const Call> expect_answer(storage::NodeId from);
  // The running command gets that node's reply, or an error after write-timeout-ms and `more_ms`.
  // In a transaction, which cannot wait, the caller replies. False: it was too long to be sent, and
  // the reply says so. REQUIRES: link_to(to).
  bool pass_on(CommandContext& context, storage::NodeId to, int64_t more_ms = 0);
  void receive(const Session& from, const peer::Answer& answer);

  // --- Answering.
  void receive(const Session& from, const peer::Request& request);
  // While a script keeps this node busy: answers the message if it is a request. All messages come
  // to receive() later as usual, which passes over those that were answered.
  void look_while_busy(const Session& from, resp::Arguments message);
  void answer(storage::NodeId to, uint64_t number, std::string reply);
  // The session runs another node's request, which must not be passed on again.
  bool serves(const Session& session) const { return &session == serving_; }

  // --- Connections.
  void link_lost(storage::NodeId peer);
  void peer_session_closed(const Session& session);

 private:
  // Stands for the client at the other node.
  struct Guest {
    Guest(SessionOwner& owner, storage::NodeId from, uint64_t request)
        : node(from), number(request), session(0, owner) {}

    storage::NodeId node;
    uint64_t number;
    Session session;
  };

  void serve(const Session& from, const peer::Request& request, bool busy);
  void execute(Session& session, resp::Arguments arguments, bool busy);
  void session_ready(Session& session) override;

  Node& node_;
  const ClusterView& cluster_;
  BusyNodes& busy_nodes_;
  uint64_t number_;                                // of the newest call
  std::map<uint64_t, std::weak_ptr<Call>> calls_;  // by number
  std::map<uint64_t, uint64_t> served_;            // by the peer's session: the newest number
  std::vector<std::unique_ptr<Guest>> waiting_;    // their command has had to wait
  const Session* serving_ = nullptr;
};

}  // namespace kvorum::server
