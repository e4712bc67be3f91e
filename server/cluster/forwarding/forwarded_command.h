// A command forwarded to the leader, kept at the client's node until it is answered. Holds a copy
// of the session state that it needs, as the session may run later commands meanwhile. Belongs to
// the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/cluster/forwarding/split_transaction.h"
#include "server/cluster/wire/packed_commands.h"
#include "server/engine/arguments.h"
#include "server/engine/command/command_traits.h"
#include "server/engine/replies/tracking.h"
#include "server/engine/session/session.h"

namespace kvorum::server {

struct ForwardedCommand {
  static constexpr int64_t kNever = std::numeric_limits<int64_t>::max();

  enum class State : uint8_t {
    kWaiting,  // not sent, or refused
    kSent,
    kAnswered,  // the reply waits for those before it
  };
  // Whether the command may be resent when the outcome of the first attempt is unknown.
  enum class Repeat : uint8_t {
    kHarmless,     // a read: always
    kByMessageId,  // a publish: yes, as nodes drop duplicate messages by their id
    kIfUnlogged,   // a write: only if the log shows that it has had no effect
    kNever,        // may have an effect that the log does not show
  };
  enum class Watch : uint8_t {
    kNone,
    kBegins,  // WATCH
    kRenews,  // a WATCH of this node's making (leader_watches.h)
    kEnds,    // the EXEC or UNWATCH that follows one
  };
  // Rarely needed fields, allocated on demand.
  struct Extras {
    std::vector<const Command*> queued;      // a transaction's commands that are forwarded
    std::vector<KeptCommand> kept;           // those that run here (split_transaction.h)
    std::string exec_word;                   // as the client has spelt it
    std::optional<int> selects;              // EXEC: the session's database once it has run
    std::unique_ptr<ForwardedRead> tracked;  // null unless the client may cache the answer
    std::string pushes;                      // push messages to send after the reply
    std::string monitor_lines;               // of later commands that have run locally
    std::string attachment;                  // see ProxyState
    WatchSpan watches;                       // of WATCH, and of an EXEC after one
    int renewals = 0;                        // how often they were renewed for this EXEC
    // For blocking commands.
    TimeoutForm timeout = TimeoutForm::kNone;
    size_t timeout_index = 0;    // which argument says how long
    int64_t waits_since_us = 0;  // the timeout in `words` counts from then
    int64_t came_us = 0;         // when the commands before it were done
    // See LeaderWait::confirmed. It stays set while the command goes to the next leader.
    bool wait_confirmed = false;
    // See Blocked.
    std::function<bool(std::vector<std::string>&)> before_forwarding;
  };

  // --- The command.
  const Command* command = nullptr;  // null: the statistics have counted it already
  std::string words;                 // the arguments, encoded by peer::append_words()
  peer::CommandSettings settings;
  Repeat repeat = Repeat::kHarmless;
  Watch watch = Watch::kNone;
  bool runs_scripts = false;
  bool sets_options = false;  // CONFIG SET of the cluster's options, or EXEC with one
  bool sets_users = false;
  bool changes_search_settings = false;
  bool silent = false;             // CLIENT REPLY: its reply is dropped
  bool inherits_database = false;  // from an EXEC before it, whose outcome is not known yet
  // XREAD BLOCK with `$`, which would mean something else at a second leader. So the leader first
  // answers with the IDs, and then gets the command again with these.
  bool needs_last_ids = false;
  MessageId message_id;  // of its first message, for Repeat::kByMessageId
  std::unique_ptr<Extras> extras;

  // --- Progress.
  State state = State::kWaiting;
  bool keeps_its_place = false;    // has been at a leader: keeps its rank among blocked clients
  bool to_recall = false;          // take it back from the leader once it is the oldest
  bool recalled_for_good = false;  // taken back because of client EOF or shutdown
  bool after_lost_write = false;   // see PackedCommand
  int losses = 0;                  // how often it was sent and neither answered nor refused
  uint64_t stream = 0, sequence = 0;
  int64_t taken_us = 0, sent_us = 0;
  int64_t deadline_us = 0;  // for sending, in TurnClock::patience_us(); kNever while at a leader
  int64_t left_us = 0;      // while at a leader: the time left to wait for the next one
  size_t bytes = 0;         // of memory, without the replies
  std::string answer;
  storage::Position reflects;  // the log position that the answer reflects
  std::string following;       // replies of later commands that have run locally

  Extras& more() { return *(extras != nullptr ? extras : extras = std::make_unique<Extras>()); }
  ForwardedRead* tracked() const { return extras != nullptr ? extras->tracked.get() : nullptr; }
  bool at_most_once() const { return repeat == Repeat::kIfUnlogged || repeat == Repeat::kNever; }
  bool is_publish() const { return repeat == Repeat::kByMessageId && !settings.transaction; }
  bool may_have_published() const { return repeat == Repeat::kByMessageId && losses > 0; }
  bool waits() const { return extras != nullptr && extras->timeout != TimeoutForm::kNone; }
  bool waits_for_key() const { return waits() && extras->timeout != TimeoutForm::kMilliseconds; }
  bool is_blocking_pop() const { return waits_for_key() && at_most_once(); }
  bool waits_for_copies() const { return waits() && !waits_for_key(); }  // as WAIT does
  // True if delivery needs nothing but appending `answer` to the client's output.
  bool only_answer() const {
    return extras == nullptr && following.empty() && !silent && !sets_options && !is_publish();
  }
  bool exec_has_run() const;
  // The wire form at `sent_us`. `oldest`: all earlier commands are done.
  peer::PackedCommand packed(bool oldest) const;

  // Starts the timeout. In a pipeline, a command blocks only once the earlier ones are done.
  void begin_wait(int64_t now_us);
  // Subtracts the time that it has already waited from its timeout argument.
  void shorten_wait(int64_t now_us);
  void set_timeout(std::string_view text);
  // `ids` has one for each stream, with a space between.
  void take_last_ids(std::string_view ids);
  // Lets Extras::before_forwarding correct the words, once. False: they cannot be sent yet.
  bool prepare_arguments();
};

// These three initialise `forwarded`. REQUIRES: all its fields have their defaults.
// For a client's command. An EXEC takes the queued commands along, which ends the transaction.
void fill_from_command(ForwardedCommand& forwarded, Node& node, Session& session,
                       const Command& command, resp::Arguments arguments, bool again);
// For a command that started here and now needs the leader: WAIT or BLPOP at a former leader, XREAD
// BLOCK at a follower, a script that has found an expired key.
void fill_from_wait(ForwardedCommand& forwarded, Node& node, Session& session, Blocked wait,
                    bool silent);
// Ends a WATCH at the leader. The client gets no reply from it.
void fill_as_unwatch(ForwardedCommand& forwarded, Node& node, const Session& session);
// Watches the first keys from `begin` on that are in one database and hash slot. The client gets no
// reply from it.
void fill_as_renewal(ForwardedCommand& forwarded, Node& node, const Session& session,
                     const std::shared_ptr<WatchSet>& set, size_t begin);

}  // namespace kvorum::server
