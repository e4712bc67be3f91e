// The follower's half of forwarding: commands that this node's clients sent and a leader must
// execute, in order, until their replies are back. A command is sent again only if it is certain
// that it has had no effect: the leader has refused it, or the log has no record that names it and
// will get none. A reply that was lost with the leader is taken from the committed record. Where
// neither holds, a write's outcome is unknown, and the client is told so.
//
// A command waits for a leader for write-timeout-ms in all, however often leaders change; then it
// is refused. The time at a leader, another node or this one, does not count: there it may be
// postponed (CLIENT PAUSE, no room) for as long as the commands of the leader's own clients.
// Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/flat_hash_map.h"
#include "resp/parser.h"
#include "server/cluster/peer_message.h"
#include "server/cluster/sent_scripts.h"
#include "server/engine/command_traits.h"
#include "server/engine/session.h"
#include "server/engine/tracking.h"

namespace kvorum::server {

class Node;
struct Command;

class Forwarder {
 public:
  // What one session may have under way.
  static constexpr size_t kMaxCommands = 1024;
  static constexpr size_t kMaxBytes = size_t{1} << 20;
  // A command that is lost this often is not sent again: it may be what kills the leaders.
  static constexpr int kMaxLosses = 3;

  explicit Forwarder(Node& node);
  ~Forwarder();

  // --- For dispatch.
  // What to know of a command besides its arguments.
  struct Traits {
    const Command* command = nullptr;          // null: the statistics have counted it already
    bool at_most_once = false;                 // it must not take effect twice
    bool unlogged = false;                     // it may take effect without a record that names it
    TimeoutForm timeout = TimeoutForm::kNone;  // of one that waits: it runs from the start
    size_t timeout_index = 0;                  // which argument says how long
    bool watches = false;
    bool runs_scripts = false;
    bool silent = false;  // CLIENT REPLY: its reply is dropped
  };
  // Sets `timeout` and `timeout_index`.
  void find_timeout(const Session& session, const Command& command, resp::Arguments arguments,
                    Traits& traits) const;
  // The session has no more under way than it may, and nothing that may change its database.
  bool has_room(const Session& session) const;
  // Takes the command over (EXEC: with what MULTI queued): its reply will be the session's next
  // one.
  void take(Session& session, resp::Arguments arguments, const Traits& traits);
  // The same for a command that waited here and needs the leader now: WAIT or BLPOP at a former
  // leader, XREAD BLOCK at a follower. It goes before everything that the session has sent since.
  void take_wait(Session& session, Blocked wait, bool silent);
  // Ends the wait of its oldest command as soon as no leader has it. REQUIRES: it is one that
  // waits.
  void unblock(Session& session, bool with_error);
  // The client sends nothing more, and may be gone. A command of it that finds something to take is
  // still answered; one that has to wait for a key closes the session.
  void input_ended(Session& session);
  // The session watches keys at a leader.
  bool watches(const Session& session) const;
  void unwatch(Session& session);
  // Some command waits to be sent, or for its answer.
  bool anything_under_way() const;  // besides commands that wait for a key
  // The error for a command that was not sent to any leader: it was certainly not executed.
  std::string_view why_not_sent() const;

  // --- What happens.
  void receive(storage::NodeId from, const peer::Relay& relay);
  // Commands on their way to the peer, or replies on their way from it, may be lost.
  void connection_lost(storage::NodeId peer);
  void leader_changed();
  // The record's command may be another node's.
  void command_applied(const storage::RecordView& record);
  // The id of the session that has sent it; 0: none here, or its stream has ended.
  uint64_t session_of(storage::RecordSource source) const;
  // A snapshot takes the place of records that this node has not seen.
  void records_skipped();
  void session_closed(Session& session);
  // Sends the commands that wait, or executes them if this node is the leader by now.
  void end_turn();
  void tick();

 private:
  static constexpr int64_t kNever = std::numeric_limits<int64_t>::max();

  enum class State : uint8_t {
    kWaiting,  // not sent, or refused
    kSent,
    kAnswered,  // the reply waits for those before it
  };
  struct Item {
    peer::Message message;  // a Forward
    size_t bytes = 0;
    int64_t taken_us = 0;
    int64_t sent_us = 0;
    int64_t deadline_us = 0;  // of being sent, in TurnClock::patience_us(); never while at a leader
    int64_t left_us = 0;      // meanwhile: how long it may wait for the next leader
    int64_t waits_since_us = 0;      // WAIT: the timeout in the message counts from then
    int64_t came_us = 0;             // when the commands before it were done
    bool keeps_its_place = false;    // among the waiters: it has been at a leader
    bool to_recall = false;          // as soon as it is the oldest
    bool recalled_for_good = false;  // recalled because its client may be gone
    int losses = 0;                  // how often it was sent and neither answered nor refused
    std::optional<int> selects;      // EXEC: the session's database once it is executed
    State state = State::kWaiting;
    Traits traits;
    std::vector<const Command*> queued;  // what MULTI has collected
    std::string answer;
    std::unique_ptr<ForwardedRead> tracked;  // null unless the client may cache the answer
    peer::Forward& forward() { return std::get<peer::Forward>(message); }
  };
  struct RecordedAnswer {
    storage::Position
        record;  // not committed yet, if this node has applied it to become the leader
    std::string reply;
  };
  // What the log tells about the commands of a stream.
  struct Trace {
    // Commands up to this one have a record, or would not show in the log, or precede such a one.
    uint64_t in_doubt_through = 0;
    storage::Position end;         // the stream has no record after it
    bool lost = false;             // no more answers are taken: the log has to tell
    int64_t ask_us = 0;            // when to ask the leader for an earlier `end`
    uint64_t relayed_through = 0;  // the leader has answered the commands up to this one
    absl::btree_map<uint64_t, RecordedAnswer> answers;  // of later ones, by sequence
  };
  struct Client {
    explicit Client(Session& of) : session(of) {}

    Session& session;
    std::deque<Item> items;  // oldest first; those that wait come last
    size_t bytes = 0;
    size_t sent = 0;  // items in that state
    // The stream in which its commands are sent: its id, unique across nodes and restarts, and the
    // leader and term for which it is meant. Another leader or term, or a lost connection, begins a
    // new stream.
    uint64_t stream = 0;
    storage::NodeId leader{0};
    storage::Term term{0};
    uint64_t sequence = 0;
    bool closed = true;           // nothing more is sent in it
    int64_t give_up_us = kNever;  // on unanswered commands, in TurnClock::patience_us()
    uint64_t watch_stream = 0;    // in which WATCH was executed; 0: nothing is watched
    bool scheduled = false;
    bool input_ended = false;
    Trace trace;
    SentScripts scripts;  // in this stream
  };

  Client& client_of(Session& session);
  peer::Forward forward_of(const Session& session) const;
  Item make_item(peer::Forward forward, const Traits& traits) const;
  void added(Client& client, const Item& item);
  // Until when a command that begins to wait now has to be sent, in TurnClock::patience_us().
  int64_t deadline_us() const;
  // Stops the deadline when the command is at a leader, and goes on with it when it is not any
  // more.
  void move_deadline(Item& item) const;
  bool current(const Client& client) const;
  bool begin_stream(Client& client);
  void close_stream(Client& client);
  void send_again(Client& client, Item& item);
  void end_wait_of_departed(Client& client);
  void send_waiting(Client& client);
  void run_here(Client& client);
  void pump(Client& client);
  void answer(Client& client, Item& item, std::string_view error);
  void answer_nil(Client& client, Item& item);
  void take_reply(Client& client, Item& item, std::string_view reply);
  void watch_answered(Client& client);
  void answered(Client& client, Item& item);
  void count(Client& client, const Item& item);
  void pop(Client& client);
  void deliver(Client& client);
  void refused(Client& client, uint64_t sequence);
  void refuse_waiting(Client& client);
  void look_at_deadlines(Client& client);
  void schedule(Client& client);

  // forwarder_waits.cc
  static bool waits_for_key(const Item& item);
  void shorten_wait(Item& item) const;
  uint64_t waited_us(const Item& item) const;
  void begin_wait(Item& item) const;
  void note_oldest(Client& client);
  void end_unblocked(Client& client);

  // forwarder_lost.cc
  bool shows_in_log(const Item& item) const;
  // Null unless a committed record has the reply.
  const RecordedAnswer* committed_answer(const Client& client, uint64_t sequence) const;
  // The newest unanswered command that has had an effect, or may have; 0: none.
  uint64_t newest_executed(Client& client) const;
  // All records of the stream that will ever be committed have been seen.
  bool trace_complete(const Client& client) const;
  // The commands that were sent and not answered never will be.
  void stop_taking_answers(Client& client);
  // Answers those that may have been executed, and lets the others wait for a leader again.
  void settle_unanswered(Client& client);
  void look_at_unanswered(Client& client);
  void ask_for_end(Client& client);
  // Asks the leader for the client's oldest command. False: its build cannot give it back.
  bool recall(Client& client);
  void recall_waiters();
  void recall_if_due(Client& client);
  static void count_loss(Client& client);
  bool may_have_been_busy(const Item& item) const;
  void look_at_version();

  Node& node_;
  uint64_t newest_stream_;
  uint32_t version_ = 0;  // of the cluster: says what the records of this and later leaders tell
  absl::btree_map<uint64_t, std::unique_ptr<Client>> clients_;  // by session id
  absl::flat_hash_map<uint64_t, Client*> streams_;
  std::vector<uint64_t> scheduled_;  // session ids: end_turn() looks at them
};

}  // namespace kvorum::server
