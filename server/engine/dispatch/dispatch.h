// Runs commands, from the arguments to the sealed reply. Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "resp/parser.h"
#include "server/engine/command/command.h"
#include "server/engine/command/refusal.h"
#include "server/engine/dispatch/blocked_commands.h"
#include "server/engine/session/output_queue.h"
#include "server/engine/session/session.h"

namespace kvorum::server {

class IndexUpkeep;
class Monitors;
class ReplyGates;
class Tracking;
class WaitingSessions;
struct Placement;

// While more replies than this wait for a forwarded command, no further command runs ahead of it.
inline constexpr size_t kMaxHeldOutputBytes = size_t{1} << 20;

inline constexpr std::string_view kReplyTooLong =
    "ERR the reply would be larger than max-reply-bytes";

enum class Execution : uint8_t {
  kDone,       // reply written, or none due
  kComeAgain,  // not executed: call again with the same command once the session is ready
};

class Dispatch {
 public:
  explicit Dispatch(Node& node);

  void options_changed();

  // Executes one command; the arguments need only live through the call. REQUIRES: session.open().
  Execution execute(Session& session, resp::Arguments arguments);
  // The client broke the protocol ("Protocol error: …"): answers and closes. kComeAgain: what came
  // before has to be answered first.
  Execution protocol_error(Session& session, std::string_view message);
  // Runs one command of a transaction, or one that stands alone: the handler, figures, slow log.
  void call(CommandContext& context);
  // The same for one inside a script. After a refusal_of_place(), all of the script is taken back.
  void call_inside(CommandContext& context);
  // The same for a command that was queued: its user may have lost a right since.
  void call_if_allowed(CommandContext& context);
  // Runs a command that has passed the stages, and seals its reply.
  void run(Session& session, const Command& command, resp::Arguments arguments);
  // Why this cluster may not use the command's keys. For those that skip the stages: inside a
  // script or a transaction, or after waiting for a key.
  Refusal refusal_of_place(const Session& session, const Command& command,
                           resp::Arguments arguments);
  BlockedCommands& blocked() { return blocked_; }

  // Answers an error in place of running the command. `command` is null if there is no such
  // command.
  void refuse(Session& session, const Command* command, const Refusal& refusal);
  // Answers QUEUED, or the error of a limit.
  void queue_in_transaction(Session& session, const Command& command, resp::Arguments arguments);

 private:
  // How a stage has ended the command; nullopt: it goes on to the next stage. Unlike std::optional
  // it is one byte, which spares each command some 20 instructions.
  class Verdict {
   public:
    Verdict(std::nullopt_t) {}
    Verdict(Execution end) : end_(end) {}
    explicit operator bool() const { return end_ != kNone; }
    Execution operator*() const { return end_; }

   private:
    static constexpr Execution kNone{0xff};
    Execution end_ = kNone;
  };

  // For FT.CONFIG SET. nullopt: it names no option, and its own handler says so.
  Verdict execute_as_config_set(Session& session, resp::Arguments arguments);

  // --- The stages before run(), in their order.
  // The session's user may run it.
  Verdict authorise(Session& session, const Command& command, resp::Arguments arguments);
  // Picks the row whose flags describe this call: a script, for example, may or may not write.
  Verdict classify(Session& session, const Command*& command, resp::Arguments arguments);
  // The node's state allows it: its slots, memory, refusals.h and holds.h. `refusal` is an empty
  // buffer.
  Verdict admit(Session& session, const Command& command, resp::Arguments arguments,
                Refusal& refusal);
  // Where and when it runs: at the leader, with a later EXEC, or here once users, other regions'
  // writes and expiry are as current as it needs.
  Verdict place(Session& session, const Command& command, resp::Arguments arguments);

  Execution execute_renamed(Session& session, resp::Arguments arguments);
  Execution execute_now(Session& session, resp::Arguments arguments);
  Execution refuse_when_there_is_room(Session& session, const Command* command,
                                      const Refusal& refusal);
  Execution refuse_after_forwarded(Session& session, const Command& command,
                                   const Refusal& refusal);
  Execution come_again(Session& session);
  Execution keep_unconfirmed(Session& session);
  // On a node that is not the leader, or for a session that waits for answers of the leader:
  // forwards, postpones or refuses the command. nullopt: it runs here.
  Verdict send_elsewhere(Session& session, const Command& command, resp::Arguments arguments);
  Verdict follow(const Placement& placement, Session& session, const Command& command);
  // The options or the session ask for regions, so keys may be refused while this cluster is none.
  bool expects_regions(const Session& session) const;
  Verdict place_in_region(Session& session, const Command& command, resp::Arguments arguments);
  Verdict place_in_shard(Session& session, const Command& command, resp::Arguments arguments);
  Verdict deny_without_right(Session& session, const Command& command, resp::Arguments arguments);
  Verdict wait_until_users_are_trusted(Session& session, const Command& command);
  void seal(Session& session, const std::optional<Gate>& gate, OutputKind kind);
  void call_with_limited_reply(CommandContext& context);
  void answer_unlogged(Session& session) const;

  Node& node_;
  // The parts that every command uses.
  ReplyGates& gates_;
  WaitingSessions& waits_;
  Monitors& monitors_;
  Tracking& tracking_;
  IndexUpkeep& indexes_;
  BlockedCommands blocked_;
  // With memory-limit: a longer reply would only get its client disconnected. 0: no limit.
  size_t longest_reply_bytes_ = 0;
  int running_calls_ = 0;  // more than one inside EXEC or a script
  bool options_ask_for_regions_ = false;
};

}  // namespace kvorum::server
