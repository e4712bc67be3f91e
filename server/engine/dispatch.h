// Runs commands, from the arguments to the sealed reply. Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "replication/membership.h"
#include "resp/parser.h"
#include "server/engine/session/command.h"
#include "server/engine/session/key_waiters.h"
#include "server/engine/session/output_queue.h"
#include "server/engine/session/session.h"
#include "storage/disk/types.h"

namespace kvorum::server {

inline constexpr std::string_view kOutOfMemory =
    "OOM command not allowed when used memory > 'maxmemory'.";

// While more replies than this wait for a forwarded command, no further command runs ahead of it.
inline constexpr size_t kMaxHeldOutputBytes = size_t{1} << 20;

enum class Execution : uint8_t {
  kDone,       // reply written, or none due
  kComeAgain,  // not executed: call again with the same command once the session is ready
};

class Dispatch {
 public:
  using FindCommand = const Command* (*)(std::string_view name);

  Dispatch(Node& node, FindCommand find_command) : node_(node), find_command_(find_command) {}

  // The row of a command, null if there is none.
  const Command* find(std::string_view name) const { return find_command_(name); }
  // The row of the command, or null; `error` says what is wrong with it or its number of arguments.
  const Command* resolve(const Session& session, resp::Arguments arguments,
                         std::string& error) const;

  // Executes one command; the arguments need only live through the call. REQUIRES: session.open().
  Execution execute(Session& session, resp::Arguments arguments);
  // The client broke the protocol ("Protocol error: …"): answers and closes. kComeAgain: what came
  // before has to be answered first.
  Execution protocol_error(Session& session, std::string_view message);
  // Runs one command of a transaction, or one that stands alone: the handler, figures, slow log.
  void call(CommandContext& context);
  // Runs the commands again that wait for keys which have been filled, in their order.
  void serve_key_waiters();
  // The same for those whose time is over: they answer that, or what there is at the last moment.
  void end_expired_waits();

  // --- For scripts.
  // Like execute(), for other clients while a script runs (Host::serve_while_busy): most commands
  // get -BUSY. kComeAgain: it has to wait for the end of the script; the session stays open.
  Execution execute_while_busy(Session& session, resp::Arguments arguments);
  // Answers -BUSY to a command that got kComeAgain there, and will not come again.
  void refuse_while_busy(Session& session);
  // The error for a write of this session: a full disk or too few voters. Empty: it may write. Does
  // not check maxmemory. REQUIRES: this node leads.
  std::string_view write_refusal(const Session& session) const;

 private:
  // For a script, EXEC or ONCE. A script with the flag no-writes gets the row of the command's _RO
  // form, and so is routed, paused and gated as a read. CONFIG SET gets its row here, too.
  const Command& prepare_scripts(Session& session, const Command& command,
                                 resp::Arguments arguments) const;
  const Command& row_of_script(const Command& command, std::string_view script) const;
  Execution execute_now(Session& session, resp::Arguments arguments);
  // Sets `error` if the command must not run, and leaves it empty otherwise.
  void find_refusal(const Session& session, const Command& command, resp::Arguments arguments,
                    std::string& error) const;
  replication::WriteQuorum write_quorum_of(const Session& session) const;
  bool lacks_voters(const Session& session) const;
  bool must_come_again(const Session& session, const Command& command, resp::Arguments arguments);
  Execution come_again(Session& session);
  // On a node that is not the leader, or for a session that waits for answers of the leader:
  // forwards, postpones or refuses the command. nullopt: it runs here.
  std::optional<Execution> send_elsewhere(Session& session, const Command& command,
                                          resp::Arguments arguments);
  void refuse(Session& session, const Command* command, std::string_view error);
  void queue_in_transaction(Session& session, const Command& command, resp::Arguments arguments);
  void run(Session& session, const Command& command, resp::Arguments arguments);
  KeyWaiters::Again run_again(Session& session);
  void seal(Session& session, const std::optional<Gate>& gate, OutputKind kind);
  void wait_for_voters(const Session& session, Gate& gate) const;
  std::optional<Gate> retry_gate(const Session& session, storage::Position record) const;
  std::optional<Gate> read_gate(const Session& session, int64_t begin_us) const;
  storage::Position shown() const;
  void answer_unlogged(Session& session) const;

  Node& node_;
  const FindCommand find_command_;
  bool serving_ = false;
};

}  // namespace kvorum::server
