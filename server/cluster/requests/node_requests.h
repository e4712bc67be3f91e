// Runs an operator's command at the node that it concerns, and brings the reply back: SCRIPT KILL
// at the busy node, CLIENT KILL at the client's. A request is sent once, and overtakes queued log
// records. Belongs to the loop.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/cluster/requests/busy_nodes.h"
#include "server/cluster/view/cluster_view.h"
#include "server/cluster/wire/peer_message.h"
#include "server/engine/command/command.h"
#include "server/engine/session/session.h"

namespace kvorum::server {

class NodeRequests final : private SessionOwner {
 public:
  // A request in flight. Dropping the last pointer to it discards the answer.
  struct Call {
    uint64_t number = 0;
    storage::NodeId to{0};
    std::optional<std::string> reply = {};
    bool lost = false;  // a connection broke: the request may have been executed

    bool over() const { return reply.has_value() || lost; }
  };

  using Calls = std::vector<std::shared_ptr<const Call>>;

  // `first_number` must differ across restarts, as an answer to an earlier process may still come.
  // Requests are executed by their commands' handlers, which need the whole node.
  NodeRequests(Node& node, const ClusterView& cluster, BusyNodes& busy_nodes, uint64_t first_number)
      : node_(node), cluster_(cluster), busy_nodes_(busy_nodes), number_(first_number) {}

  // --- Asking.
  // REQUIRES: the link is up.
  [[nodiscard]] std::shared_ptr<const Call> ask(storage::NodeId to, resp::Arguments words,
                                                resp::Protocol protocol);
  // Asks every node whose link is up, for replies in RESP2. REQUIRES: fits(words).
  [[nodiscard]] Calls ask_all(resp::Arguments words);
  // A request has to be short: it overtakes the log, and a busy node does not put parts together.
  static bool fits(resp::Arguments words);
  // Registers a call without sending a request: the caller sends its own message with that number.
  [[nodiscard]] std::shared_ptr<const Call> expect_answer(storage::NodeId from);
  // Runs the current command at node `to` and relays the reply, or times out after write-timeout-ms
  // plus `more_ms`. In a transaction, which cannot wait, the caller replies. Replies with an error
  // and returns false if the command is too long to send. REQUIRES: the link is up.
  bool pass_on(CommandContext& context, storage::NodeId to, int64_t more_ms = 0);
  // Blocks the client until it can be given the answer; -TIMEOUT if that is lost or late.
  void relay_answer(Session& client, const std::shared_ptr<const Call>& call, int64_t wait_ms);
  static void reply_timeout(Session& client, storage::NodeId silent);
  void receive(const Session& from, const peer::Answer& answer);

  // --- Answering.
  void receive(const Session& from, const peer::Request& request);
  // While a script keeps this node busy: answers the message if it is a request. The message still
  // reaches receive() later, which skips requests already answered.
  void look_while_busy(const Session& from, resp::Arguments message);
  void answer(storage::NodeId to, uint64_t number, std::string reply);
  // The session runs another node's request, which must not be passed on again.
  bool serves(const Session& session) const { return &session == serving_; }

  // --- Connections.
  void link_lost(storage::NodeId peer);
  void peer_session_closed(const Session& session);

 private:
  // A proxy for the requesting client at the other node.
  struct Guest {
    Guest(SessionOwner& owner, storage::NodeId from, uint64_t request)
        : node(from), number(request), session(0, owner) {}

    storage::NodeId node;
    uint64_t number;
    Session session;
  };

  void serve(const Session& from, const peer::Request& request, bool busy);
  std::string prove_secrets(storage::NodeId asker, std::string_view nonce) const;
  void execute(Session& session, resp::Arguments arguments, bool busy);
  void session_ready(Session& session) override;

  Node& node_;
  const ClusterView& cluster_;
  BusyNodes& busy_nodes_;
  uint64_t number_;                                // of the newest call
  std::map<uint64_t, std::weak_ptr<Call>> calls_;  // by number
  std::map<uint64_t, uint64_t> served_;            // by the peer's session: the newest number
  std::vector<std::unique_ptr<Guest>> waiting_;    // those whose command is blocked
  const Session* serving_ = nullptr;
};

}  // namespace kvorum::server
