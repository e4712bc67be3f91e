// One client as the node sees it: what it selected, subscribed, watched and queued, and its
// replies. The host owns the connection behind it. Belongs to the loop.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/btree_set.h"
#include "replication/membership.h"
#include "resp/parser.h"
#include "resp/reply_writer.h"
#include "server/engine/host/session_owner.h"
#include "server/engine/options/consistency.h"
#include "server/engine/session/message_id.h"
#include "server/engine/session/output_queue.h"
#include "storage/disk/types.h"
#include "storage/log/record.h"
#include "storage/values/stream_rows.h"
#include "storage/values/value_type.h"

namespace kvorum::server {

class Session;
struct Command;
struct CommandStatistics;

// A command queued by MULTI: its arguments, owned.
struct QueuedCommand {
  const Command* command = nullptr;
  std::vector<std::string> arguments;
};

enum class ReplyMode : uint8_t {
  kOn,
  kOff,
  kSkipNext /* CLIENT REPLY SKIP was just said */,
  kSkip
};

// What a blocked session waits for, and what to answer when it gives up.
struct Blocked {
  int64_t since_us = 0;     // monotonic; set by WaitingSessions::block
  int64_t came_us = 0;      // the same, but earlier if it has waited for another leader before
  uint64_t number = 0;      // unique, and growing; set with since_us if it waits for keys
  int64_t deadline_us = 0;  // 0: for ever
  bool unblockable = true;  // CLIENT UNBLOCK may end it
  // Called after every commit and at every tick. True: the wait is over, and this has written the
  // reply or set `elsewhere`.
  std::function<bool(Session&)> try_finish;
  // Another node has become the leader and has to execute the command: its arguments, to be sent
  // there.
  std::vector<std::string> elsewhere;
  // Writes the reply of a wait that timed out.
  std::function<void(Session&)> on_timeout;

  // In place of try_finish: the command is run again when one of these keys holds a value of the
  // type (key_waiters.h).
  std::vector<std::pair<int, std::string>> keys;
  storage::ValueType type = storage::ValueType::kString;
  // XREADGROUP: only when this group has a new entry, or when the stream or the group goes.
  std::optional<std::string> group;
  // XREAD: only when a stream has an entry after its ID here. One for each key.
  std::vector<storage::StreamId> after;
  // If set: called after records were undone, to correct arguments that came from them.
  std::function<void(Blocked&)> on_undo;
  const Command* command = nullptr;
  std::vector<std::string> arguments;
};

// The oldest of a session's forwarded commands, if it is one that waits.
struct LeaderWait {
  enum class Kind : uint8_t { kNone, kFollowers /* WAIT */, kKey };
  enum class Unblock : uint8_t { kNo, kAsTimeout, kWithError };

  Kind kind = Kind::kNone;
  Unblock unblock = Unblock::kNo;  // what CLIENT UNBLOCK wants, until the command is back or done
  uint32_t unblocked = 0;          // how many of the session's commands it has ended
};

// What a session's next command, a read, waits for before it is tried again (route.h).
struct ReadWait {
  enum class Index : uint8_t { kNotAsked, kAsked, kConfirmed };

  int64_t since_us = 0;  // TurnClock::patience_us()
  // For a linearizable read at a follower (read_index.h). `round`: the round of requests that it
  // waits for. `inputs`: Session::inputs when it began to wait. `lsn`: the record that has to
  // be applied first; of an index, once that is confirmed.
  Index index = Index::kNotAsked;
  uint64_t round = 0, inputs = 0;
  storage::Lsn lsn{0};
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

  // Set by the host at connect.
  std::string address;  // "127.0.0.1:51234", "[::1]:5", "/path/kvorum.sock:0"
  std::string local_address;
  int file_descriptor = -1;
  bool unix_socket = false;
  bool loopback = true;
  uintptr_t host_tag = 0;  // the host's own

  // Kept by the node.
  std::string name, library_name, library_version;
  resp::Protocol protocol = resp::Protocol::kResp2;
  int database = 0;
  bool authenticated = false;
  bool monitor = false;
  bool no_evict = false;
  bool no_touch = false;  // its reads leave the access time alone
  bool capability_redirect = false;
  bool rolls_back = false;  // CLIENT ROLLBACK
  ReplyMode reply_mode = ReplyMode::kOn;
  int64_t created_us = 0;           // monotonic
  int64_t last_interaction_us = 0;  // monotonic
  const Command* last_command = nullptr;
  CommandStatistics* last_statistics = nullptr;  // the row of last_command
  uint64_t commands_processed = 0;

  // Kept by the host: how often bytes of the client have arrived. 0: the host does not count; then
  // every linearizable read at a follower asks for an index of its own.
  uint64_t inputs = 0;
  // Kept by the host, for CLIENT LIST.
  size_t query_buffer_bytes = 0, query_buffer_free_bytes = 0, argument_bytes = 0;

  // MULTI.
  bool in_transaction = false;
  bool executes_transaction = false;  // EXEC is running what was queued
  bool transaction_broken = false;    // a command failed to queue: EXEC answers EXECABORT
  bool watch_touched = false;         // a watched key changed: EXEC answers nil
  std::vector<QueuedCommand> queued;
  size_t queued_bytes = 0, queued_fields = 0;        // a field: a command or an argument
  std::vector<std::pair<int, std::string>> watched;  // database, key

  // Scripts. Their commands run in the client's session, with executes_transaction set.
  bool executes_script = false;
  bool error_counted = false;  // the script's reply is the error of one of its commands

  // Pub/sub.
  absl::btree_set<std::string> channels, patterns, shard_channels;
  bool subscribed() const {
    return !channels.empty() || !patterns.empty() || !shard_channels.empty();
  }
  bool has_published = false;  // to other nodes, ever
  MessageId message_id;        // of the next message that the running command publishes

  // Replies.
  OutputQueue output;
  // Replies that are not in `output` yet, as they have come in part or wait for a forwarded one.
  size_t held_output_bytes = 0;
  size_t unsent_output_bytes() const { return output.size() + held_output_bytes; }
  storage::Position last_write;  // newest record this session made
  resp::ReplyWriter writer() { return {output.buffer(), protocol}; }

  // A node of the cluster that has proven who it is (REPLCONF HELLO); 0: a client.
  storage::NodeId peer{0};
  storage::InstanceId peer_instance{};
  // CLIENT QUORUM; nullopt: the cluster's.
  std::optional<replication::WriteQuorum> write_quorum;
  // CLIENT CONSISTENCY; nullopt: the option's.
  std::optional<Consistency> consistency;
  // Newest record whose effects this client has seen, through any node: reads at this node wait
  // until it is applied, or until one of a later term is committed, which proves that it is in the
  // log or lost. Always the record's own position: positions of one history are ordered.
  storage::Position seen;
  void see(storage::Position position) { seen = std::max(seen, position); }
  std::optional<ReadWait> read_wait;
  // Reads that came with this input or before have an index already, and it is applied.
  uint64_t indexed_inputs = 0;
  // Commands that go to the leader and are not answered yet. While there are any, the session is
  // not blocked here, and the replies of later commands are held (ClusterInterface::hold_reply).
  uint32_t forwarded = 0;
  size_t forwarded_bytes = 0;      // what they take here; at the leader: the unexecuted ones
  bool watches_at_leader = false;  // a WATCH was forwarded, so its EXEC has to be too
  // Its command waits until a key is filled, here or at the leader: nobody may be there to take it
  // when the client has closed the connection.
  bool awaits_key() const {
    return leader_wait.kind == LeaderWait::Kind::kKey || awaits_key_here();
  }
  bool awaits_key_here() const { return waits_for && !waits_for->keys.empty(); }
  LeaderWait leader_wait;
  bool blocked_anywhere() const {
    return state_ == SessionState::kBlocked || leader_wait.kind != LeaderWait::Kind::kNone;
  }
  // On the leader: this session stands for a client of another node (forwarding.h).
  class RemoteClient* remote = nullptr;
  storage::RecordSource source;  // of such a session: how a record names its current command
  uint32_t source_version = 0;   // of the membership that was in force when that command began
  class ReplyRecorder* reply_recorder = nullptr;  // of such a session
  class CallReport* call_report = nullptr;        // set if another node counts its commands

  // Set while it is blocked, and still after close_now(): until the wait or the session ends.
  std::unique_ptr<Blocked> waits_for;
  bool gated_listed = false;

 private:
  void become(SessionState state) {
    if (state > state_ || !closing()) state_ = state;
  }

  SessionOwner& owner_;
  SessionState state_ = SessionState::kOpen;
  bool ready_ = false;  // told to the owner and not looked at yet
};

}  // namespace kvorum::server
