// A client's command on its way to the leader, as its own node keeps it until it is answered. It
// has all that it needs of the session, which may go on with later commands meanwhile. Belongs to
// the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/cluster/forwarding/split_transaction.h"
#include "server/cluster/wire/packed_commands.h"
#include "server/engine/arguments.h"
#include "server/engine/replies/tracking.h"
#include "server/engine/session/command_traits.h"
#include "server/engine/session/session.h"

namespace kvorum::server {

struct ForwardedCommand {
  static constexpr int64_t kNever = std::numeric_limits<int64_t>::max();

  enum class State : uint8_t {
    kWaiting,  // not sent, or refused
    kSent,
    kAnswered,  // the reply waits for those before it
  };
  // Whether it may be executed a second time if nobody knows what has become of the first.
  enum class Repeat : uint8_t {
    kHarmless,     // it reads
    kByMessageId,  // it publishes, and nodes recognise the messages
    kIfUnlogged,   // it writes: only if the log shows that it has had no effect
    kNever,        // it may have an effect that the log does not show
  };
  enum class Watch : uint8_t {
    kNone,
    kBegins,  // WATCH
    kEnds,    // the EXEC or UNWATCH that follows one
  };
  // What few commands have.
  struct Extras {
    std::vector<const Command*> queued;      // by MULTI, as far as they are forwarded
    std::vector<KeptCommand> kept;           // the others
    std::string exec_word;                   // as the client has spelt it
    std::optional<int> selects;              // EXEC: the session's database once it has run
    std::unique_ptr<ForwardedRead> tracked;  // null unless the client may cache the answer
    std::string pushes;                      // follow its reply
    std::string monitor_lines;               // of the commands that have run ahead since
    std::string attachment;                  // see ProxyState
    // Of one that waits.
    TimeoutForm timeout = TimeoutForm::kNone;
    size_t timeout_index = 0;    // which argument says how long
    int64_t waits_since_us = 0;  // the timeout in `words` counts from then
    int64_t came_us = 0;         // when the commands before it were done
  };

  // --- What it is.
  const Command* command = nullptr;  // null: the statistics have counted it already
  std::string words;                 // packed
  peer::CommandSettings settings;
  Repeat repeat = Repeat::kHarmless;
  Watch watch = Watch::kNone;
  bool runs_scripts = false;
  bool sets_options = false;  // CONFIG SET of the cluster's options, or EXEC with one
  bool sets_users = false;
  bool silent = false;             // CLIENT REPLY: its reply is dropped
  bool inherits_database = false;  // from an EXEC before it, whose outcome is not known yet
  bool first_leader_only = false;  // it means something else at a later time: XREAD with `$`
  MessageId message_id;            // of its first message, if it repeats by that
  std::unique_ptr<Extras> extras;

  // --- How far it is.
  State state = State::kWaiting;
  bool keeps_its_place = false;    // among the waiters: it has been at a leader
  bool to_recall = false;          // as soon as it is the oldest
  bool recalled_for_good = false;  // as its client may be gone, or this node stops
  bool after_lost_write = false;   // see PackedCommand
  int losses = 0;                  // how often it was sent and neither answered nor refused
  uint64_t stream = 0, sequence = 0;
  int64_t taken_us = 0, sent_us = 0;
  int64_t deadline_us = 0;  // of being sent, in TurnClock::patience_us(); never while at a leader
  int64_t left_us = 0;      // meanwhile: how long it may wait for the next leader
  size_t bytes = 0;         // of memory, without the replies
  std::string answer;       // empty for a PUBLISH that has found no leader
  storage::Position reflects;  // by the answer
  std::string following;       // replies of the commands that have run ahead since

  Extras& more() { return *(extras != nullptr ? extras : extras = std::make_unique<Extras>()); }
  ForwardedRead* tracked() const { return extras != nullptr ? extras->tracked.get() : nullptr; }
  bool at_most_once() const { return repeat == Repeat::kIfUnlogged || repeat == Repeat::kNever; }
  bool is_publish() const { return repeat == Repeat::kByMessageId && !settings.transaction; }
  bool may_have_published() const { return repeat == Repeat::kByMessageId && losses > 0; }
  bool waits() const { return extras != nullptr && extras->timeout != TimeoutForm::kNone; }
  bool waits_for_key() const { return waits() && extras->timeout != TimeoutForm::kMilliseconds; }
  bool waits_for_copies() const { return waits() && !waits_for_key(); }  // as WAIT does
  // Once it is answered: to deliver it is only to append its answer to the client's output.
  bool only_answer() const {
    return extras == nullptr && following.empty() && !silent && !sets_options && !is_publish();
  }
  bool exec_has_run() const;
  // As it is sent at `sent_us`. `oldest`: all before it are done. `version`: the cluster's.
  peer::PackedCommand packed(bool oldest, uint32_t version) const;

  // Its timeout counts from now: a command in a pipeline begins to wait when those before it are
  // done.
  void begin_wait(int64_t now_us);
  // Subtracts the time that it has already waited from its timeout argument.
  void shorten_wait(int64_t now_us);
  void set_timeout(std::string_view text);
};

// These three fill in `forwarded`. REQUIRES: it is new.
// Takes the command over; EXEC with what MULTI has queued, which ends the transaction.
void fill_from_command(ForwardedCommand& forwarded, Node& node, Session& session,
                       const Command& command, resp::Arguments arguments);
// The same for a command that has begun here and needs the leader now: WAIT or BLPOP at a former
// leader, XREAD BLOCK at a follower, a script that has met an expired key.
void fill_from_wait(ForwardedCommand& forwarded, Node& node, Session& session, Blocked wait,
                    bool silent);
// Ends a WATCH at the leader. The client gets no reply from it.
void fill_as_unwatch(ForwardedCommand& forwarded, Node& node, const Session& session);

// XREAD BLOCK with `$`, which stands for the stream's end when the command begins.
bool reads_from_end(const Command& command, resp::Arguments arguments);

}  // namespace kvorum::server
