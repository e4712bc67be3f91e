// One client as the node sees it: who it is, whether it may go on, and its replies. What a feature
// keeps for each client is a type of that feature, and one member here. The host owns the
// connection. Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/container/btree_map.h"
#include "resp/reply_writer.h"
#include "server/engine/host/session_owner.h"
#include "server/engine/session/blocked.h"
#include "server/engine/session/client_settings.h"
#include "server/engine/session/connection_facts.h"
#include "server/engine/session/forwarding_state.h"
#include "server/engine/session/login.h"
#include "server/engine/session/message_id.h"
#include "server/engine/session/multi.h"
#include "server/engine/session/output_queue.h"
#include "server/engine/session/read_state.h"
#include "server/engine/session/region_session.h"
#include "server/engine/session/session_activity.h"
#include "server/engine/session/subscription.h"
#include "server/engine/session/watches.h"
#include "storage/disk/types.h"

namespace kvorum::server {

struct LinkProtocol;

enum class ReplyMode : uint8_t {
  kOn,
  kOff,
  kSkipNext /* CLIENT REPLY SKIP was just said */,
  kSkip
};

// What the session's current command is a part of. Such a command cannot wait, and its changes go
// into the record of the outermost one.
struct Nesting {
  bool any() const { return transaction || script; }

  bool transaction = false;  // EXEC is running what was queued
  bool script = false;       // a script, which may itself be part of a transaction, has called it
};

// What may happen next in a session. One that is closing never opens again.
enum class SessionState : uint8_t {
  kOpen,       // its next command may be executed
  kBlocked,    // its command waits (Session::waits_for), and later ones wait behind it
  kPostponed,  // its next command is tried again later (CLIENT PAUSE, write backlog, read)
  kClosing,    // executes nothing more; closes when all replies are sent (QUIT, protocol error)
  kClosed,     // closes at once, whatever is not sent yet
};

class Session {
 public:
  // `owner` outlives the session.
  Session(uint64_t session_id, SessionOwner& owner) : id(session_id), owner_(owner) {}
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  const uint64_t id;

  SessionState state() const { return state_; }
  bool open() const { return state_ == SessionState::kOpen; }
  bool waits() const {
    return state_ == SessionState::kBlocked || state_ == SessionState::kPostponed;
  }
  bool closing() const { return state_ >= SessionState::kClosing; }
  void block() { become(SessionState::kBlocked); }
  void postpone() { become(SessionState::kPostponed); }
  // The wait is over: goes on with the next command.
  void go_on() {
    if (std::exchange(activity.uncounted_command, false)) ++activity.commands_processed;
    become(SessionState::kOpen);
    make_ready();
  }
  void close_when_sent() { become(SessionState::kClosing); }
  void close_now() {
    become(SessionState::kClosed);
    make_ready();
  }

  // Tells the owner that there is something to do, unless it has been told.
  void make_ready() {
    if (std::exchange(ready_, true)) return;
    owner_.session_ready(*this);
  }
  bool has_hung_up() const { return owner_.has_hung_up(*this); }
  bool ready() const { return ready_; }
  // The owner calls this before it does what there is to do.
  void looked_at() { ready_ = false; }
  // The owner has closed the session, and is not told anything more about it.
  void detach_owner() { ready_ = true; }

  // CLIENT REPLY: true if the reply of this command has to be dropped. Call it once for each
  // command, as it uses up a SKIP.
  bool must_drop_reply();
  void apply_reply_mode() {
    if (reply_mode != ReplyMode::kOn && must_drop_reply()) output.drop_unsealed();
  }

  // --- Who it is.
  std::string name, library_name, library_version;
  size_t tracked_prefix_bytes = 0;  // about what Tracking keeps for its prefixes
  resp::Protocol protocol = resp::Protocol::kResp2;
  int database = 0;
  bool authenticated = false;
  Login login;
  // A node of the cluster that has proven who it is (REPLCONF HELLO); 0: a client.
  storage::NodeId peer{0};
  storage::InstanceId peer_instance{};
  bool is_replica = false;                // it has said SYNC or PSYNC
  const Command* feed_command = nullptr;  // which of the two; set also while that waits
  bool is_monitor() const { return monitor_; }

  // --- Replies.
  ReplyMode reply_mode = ReplyMode::kOn;
  OutputQueue output;
  storage::Position last_write;  // newest record this session made
  // For WAIT: its last write if that is not in last_write, because it was forwarded or was cut off
  // this log. Of the two, the later one counts.
  storage::Position write_elsewhere;
  // The end of the log after its last write that got no reply, or may get one before the commit.
  storage::Position unguarded_write;
  resp::ReplyWriter writer() { return {output.buffer(), protocol}; }
  // What reads its output can take it in pieces.
  bool takes_shared_output() const {
    return (connection.gathers_writes && link == nullptr && !is_replica) || proxy.client != nullptr;
  }
  // The running command's reply goes to a socket that takes pieces, and nothing reads it before.
  bool may_share_reply() const {
    return connection.gathers_writes && !inside.any() && !has_request_id &&
           forwarding.commands == 0;
  }
  size_t unsent_output_bytes() const { return output.size() + forwarding.held_output_bytes; }

  // --- Waiting.
  // Set while it is blocked, and still after close_now(): until the wait or the session ends.
  std::unique_ptr<Blocked> waits_for;
  // Its command waits until a key is filled, here or at the leader: nobody may be there to take it
  // when the client has closed the connection.
  bool awaits_key() const {
    return forwarding.leader_wait.kind == LeaderWait::Kind::kKey || awaits_key_here();
  }
  bool awaits_key_here() const { return waits_for && !waits_for->keys.empty(); }
  // Its wait for a key does not hold for all nodes yet: the command is on its way to the leader, or
  // what it has read there is not certain. No reply may show such a client as blocked.
  bool wait_is_unconfirmed() const {
    if (awaits_key_here()) return waits_for->read_gate.has_value();
    return awaits_key() && !forwarding.leader_wait.confirmed;
  }
  bool blocked_anywhere() const {
    return state_ == SessionState::kBlocked ||
           forwarding.leader_wait.kind != LeaderWait::Kind::kNone;
  }

  // --- The features.
  Nesting inside;
  bool has_request_id = false;  // ONCE is running, and will store the reply
  SessionActivity activity;
  ClientSettings settings;
  ReadState reads;
  ForwardingState forwarding;
  ProxyState proxy;
  Multi multi;
  Watches watches;
  Subscriptions subscriptions;
  PublisherState publisher;
  ConnectionFacts connection;
  RegionSession regions;
  // Set if the other end is the authenticated leader of another cluster.
  const LinkProtocol* link = nullptr;

 private:
  friend class Monitors;
  friend class ReplyGates;

  void become(SessionState state) {
    if (state > state_ || !closing()) state_ = state;
  }

  SessionOwner& owner_;
  SessionState state_ = SessionState::kOpen;
  bool ready_ = false;    // told to the owner and not looked at yet
  bool monitor_ = false;  // listed by Monitors
  bool gated_ = false;    // listed by ReplyGates
};

using Sessions = absl::btree_map<uint64_t, std::unique_ptr<Session>>;  // by id

}  // namespace kvorum::server
