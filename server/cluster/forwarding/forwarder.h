// The follower's half of forwarding commands to the leader. Owns a ForwardedClient for each client
// that has forwarded a command, routes events to them, and serves them round-robin at the end of
// each event loop iteration. Belongs to the loop.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "absl/container/btree_map.h"
#include "server/cluster/forwarding/commit_fences.h"
#include "server/cluster/forwarding/forwarded_client.h"
#include "server/cluster/forwarding/own_commands.h"
#include "server/engine/interfaces/cluster_interface.h"

namespace kvorum::server {

class Forwarder final : public ForwardedClients {
 public:
  Forwarder(Node& node, const ClusterView& cluster, ReadIndex& read_index, ForwardingLinks& links);

  // --- For dispatch. See ForwardedClients, ForwardedClient and CommandQueue.
  bool has_room(const Session& session);
  // False while a forwarded transaction may still select another database.
  bool knows_database(const Session& session) {
    return session.forwarding.commands == 0 || !client_of(session).queue.database_pending();
  }
  // Forwards the command. Its reply will be the session's next one. `again`: it has run here, and
  // was undone.
  void take(Session& session, const Command& command, resp::Arguments arguments,
            bool again = false);
  // Forwards a command that has already blocked at this node. `silent`: its reply is dropped.
  void take_wait(Session& session, Blocked wait, bool silent);
  // REQUIRES of these three: the session has forwarded commands.
  void hold_reply(Session& session) override { client_of(session).queue.hold_reply(); }
  bool hold_push(Session& session, std::string_view bytes) override {
    return client_of(session).hold_push(bytes);
  }
  void database_selected(Session& session) { client_of(session).queue.database_selected(); }
  void unwatch(Session& session) override;
  void unblock(Session& session, bool with_error) override;
  void note_transaction(const Session& session) override { own_.note_transaction(session); }
  void keep(Session& session, const Command& command, resp::Arguments arguments) override {
    own_.keep(session, command, arguments);
  }
  void repeat(Session& session) override { own_.repeat(session); }
  void input_ended(Session& session);
  void session_closed(Session& session);

  // --- For CLIENT KILL and PAUSE. The fence follows the end of the streams of killed clients.
  [[nodiscard]] std::shared_ptr<CommitFences::Fence> begin_fence();
  CommitFences& fences() { return fences_; }

  // --- For routing.
  // The newest position that any client here has seen in a leader's reply.
  storage::Position relayed() const { return shared_.relayed; }
  void forget_relayed() { shared_.relayed = {}; }

  // --- Events.
  void receive(storage::NodeId from, const peer::Relay& relay);
  void receive(storage::NodeId from, peer::Replies replies);
  // Commands on their way to the peer, or replies on their way from it, may be lost.
  void connection_lost(storage::NodeId peer);
  void leader_changed();
  uint64_t applying_command(storage::RecordSource source) override;
  void command_applied(const storage::RecordView& record);
  // Call when a snapshot replaces log records that this node has not seen.
  void records_skipped();
  void commands_disabled();

  // --- Shutdown. Commands blocked on a key are always taken back from the leader.
  // From now on, takes back every command that has not been executed.
  void hurry() { shared_.hurries = true; }
  // Some command waits to be sent, or for its answer.
  bool anything_under_way() const { return shared_.bytes > 0; }

  // --- Time.
  void end_turn();
  void tick();
  // Some client has more to do than end_turn() could do.
  bool work_waits() const { return !scheduled_.empty(); }

 private:
  void add(Session& session, std::unique_ptr<ForwardedCommand> command);
  ForwardedClient& client_of(const Session& session);
  ForwardedClient* client_of_stream(uint64_t stream) const;
  void schedule(ForwardedClient& client);

  Node& node_;
  OwnCommands own_{node_, *this};
  ForwardedClient::Shared shared_;
  CommitFences fences_;
  absl::btree_map<uint64_t, std::unique_ptr<ForwardedClient>> clients_;  // by session id
  ForwardedClient* last_used_ = nullptr;  // a pipeline asks for the same one many times
  std::vector<uint64_t> scheduled_;       // session ids: end_turn() looks at them
};

}  // namespace kvorum::server
