#include "server/engine/dispatch.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/long_work.h"
#include "base/text.h"
#include "server/engine/call_accounting.h"
#include "server/engine/command_record.h"
#include "server/engine/keys/eviction.h"
#include "server/engine/node.h"
#include "server/engine/persistence/persistence.h"
#include "server/engine/persistence/shut_down.h"
#include "server/engine/replies/monitor.h"
#include "server/engine/replies/tracking.h"
#include "server/engine/request_ids.h"
#include "server/engine/session/cluster_interface.h"
#include "server/engine/session/command_traits.h"
#include "server/engine/session/script_interface.h"
#include "server/engine/shared_options.h"

namespace kvorum::server {

using storage::Lsn;
using storage::Position;

namespace {

constexpr std::string_view kDiskFull =
    "MISCONF Errors writing to the WAL: No space left on device. Writes are refused until there is "
    "room.";
constexpr std::string_view kNoReplicas = "NOREPLICAS Not enough good replicas to write.";
constexpr std::string_view kNoMember =
    "CLUSTERDOWN This node is no member of the cluster any more: ask another one";
constexpr std::string_view kExpiredUnlogged =
    "TRYAGAIN An expired key was met, the disk is full, and leadership is being handed over. Ask "
    "again.";

// The part of a client's text that Redis quotes in errors: 128 bytes, and nothing after a zero
// byte.
std::string_view quotable(std::string_view text, size_t limit = 128) {
  return text.substr(0, std::min(limit, text.find('\0')));
}

std::string unknown_command(resp::Arguments arguments) {
  constexpr size_t kShownBytes = 128;  // of the arguments together
  std::string error = base::concat("ERR unknown command '", quotable(arguments[0]),
                                   "', with args beginning with: ");
  const size_t begin = error.size();
  for (size_t i = 1; i < arguments.size() && error.size() - begin < kShownBytes; ++i) {
    error += base::concat("'", quotable(arguments[i], kShownBytes - (error.size() - begin)), "' ");
  }
  return error;
}

std::string unknown_subcommand(const Command& container, std::string_view name) {
  return base::concat("ERR unknown subcommand '", quotable(name), "'. Try ",
                      base::upper(container.name), " HELP.");
}

// A key whose waiter could not be served stays among the unserved ones.
bool may_write_at_timeout(Node& node, const Blocked& wait) {
  if (wait.command->flags & command_flag::kGivesRequestId) return true;  // nil is stored, too
  return node.waits().key_waiters().any_unserved() &&
         std::any_of(wait.keys.begin(), wait.keys.end(), [&](const KeyWaiters::Key& key) {
           return node.keyspace().find(key.first, key.second) != nullptr;
         });
}

// Request ids have a limit of their own, so ONCE id DEL key can make room.
bool needs_memory(Node& node, const Session& session, const Invocation& invocation) {
  const Command& command = without_request_id(node, session, invocation).command;
  return has_flag(session, command, command_flag::kDenyOom) && !is_retry(node, session, invocation);
}

// The leader sees a transaction only at EXEC. So a follower itself refuses to queue with -OOM, if
// maxmemory is the cluster's and the client's writes are applied here.
bool follower_checks_maxmemory(Node& node, const Session& session, const Command& command) {
  return session.in_transaction && !(command.flags & command_flag::kExec) &&
         session.seen <= node.log().applied() &&
         node.shared_options().has_clusters_value("maxmemory");
}

bool runs_scripts(Node& node, const Session& session, const Invocation& call) {
  return has_flag(session, without_request_id(node, session, call).command, command_flag::kScript);
}

// False: the command writes, and has to wait until more has been evicted.
bool evict_before(Node& node, const Session& session, const Command& command) {
  using namespace command_flag;
  if (session.in_transaction && !(command.flags & kExec)) return true;  // only queued
  if (!(command.flags & (kWrite | kReadOnly | kScript | kExec))) return true;
  return node.eviction().make_room() || !writes(session, command);
}

// A slow link holds publishers up. A script or ONCE counts as one if its client has published
// before. And a subscription is not confirmed while messages would pass this node by.
bool waits_for_messages(Node& node, const Session& session, const Command& command) {
  const ClusterInterface& cluster = node.cluster_interface();
  if (changes_subscriptions(command)) return !cluster.receives_messages();
  const bool may_publish =
      publishes(session, command) ||
      (session.has_published &&
       has_flag(session, command, command_flag::kScript | command_flag::kGivesRequestId));
  return may_publish && cluster.messages_backed_up();
}

// Another node authenticates with the cluster's secret, not with the password.
bool is_peer_hello(const Command& command, resp::Arguments arguments) {
  return (command.flags & command_flag::kFromPeers) && arguments.size() >= 2 &&
         base::equal_ignoring_case(arguments[1], "hello");
}

void reply_discarded(Session& session, std::string_view error) {
  if (error.starts_with("ERR ")) error.remove_prefix(4);
  session.writer().error(base::concat("EXECABORT Transaction discarded because of: ", error));
}

// The command has met a limit while it ran: nothing of it remains but an error.
void take_back(CommandContext& context, size_t reply_begin) {
  const std::string_view error = context.keys.take_back();
  context.session.output.buffer().resize(reply_begin);
  if (context.command.flags & command_flag::kExec) return reply_discarded(context.session, error);
  context.reply.error(error);
}

// MONITOR shows a command after it ran, as in Redis: SELECT with its new database, EXEC after the
// commands that it ran.
[[gnu::noinline]] void show_to_observers(const CommandContext& context) {
  Node& node = context.node;
  if (node.monitors().shows(context.session) && !node.waits().tries_again(context.session) &&
      !(context.command.flags & (command_flag::kSkipMonitor | command_flag::kAdmin))) {
    node.monitors().feed(context.session, context.arguments);
  }
  // The line of a command that runs ahead is held with its reply.
  if (!context.session.executes_transaction && context.session.forwarded == 0)
    node.monitors().send();
  node.tracking().command_ran(context);
}

}  // namespace

Execution Dispatch::execute(Session& session, resp::Arguments arguments) {
  const Execution execution = execute_now(session, arguments);
  // The command is done, so what it waited for does not matter to the next one.
  if (execution == Execution::kDone && session.read_wait) session.read_wait.reset();
  return execution;
}

Execution Dispatch::execute_now(Session& session, resp::Arguments arguments) {
  node_.clock().command_begins();
  session.last_interaction_us = node_.clock().monotonic_us();
  std::string error;
  const Command* command = resolve(session, arguments, error);
  if (error.empty()) {
    using namespace command_flag;
    if (command->flags & (kScript | kExec | kGivesRequestId | kSetsOptions)) {
      if (runs_scripts(node_, session, {*command, arguments}) && node_.scripts().delays_scripts())
        return come_again(session);
      command = &prepare_scripts(session, *command, arguments);
    }
    if (node_.options().values().maxmemory != 0 && !evict_before(node_, session, *command)) {
      return come_again(session);
    }
    find_refusal(session, *command, arguments, error);
    // The forwarded commands before it may remove the reason.
    if (!error.empty() && session.forwarded != 0) return come_again(session);
  }
  if (!error.empty()) {
    if (session.held_output_bytes > kMaxHeldOutputBytes) return come_again(session);
    // A client library keeps a connection that answers, even if all answers are errors.
    if (error == kNoMember) session.close_when_sent();
    refuse(session, command, error);
    return Execution::kDone;
  }
  if (must_come_again(session, *command, arguments)) return come_again(session);
  if (!node_.log().leading() || session.forwarded != 0 || session.watches_at_leader) {
    const auto elsewhere = send_elsewhere(session, *command, arguments);
    if (elsewhere.has_value()) return *elsewhere;
  }
  if (session.in_transaction && !runs_inside_multi(*command)) {
    queue_in_transaction(session, *command, arguments);
  } else if (node_.expiry_piles().delay(session, *command, arguments)) {
    return come_again(session);
  } else {
    run(session, *command, arguments);
  }
  return Execution::kDone;
}

// The way of a write from the command to the sealed gate. What comes after it, and what happens
// when something fails on the way: docs/architecture.md, The life of a write.
void Dispatch::run(Session& session, const Command& command, resp::Arguments arguments) {
  RecordLog& log = node_.log();
  KeyAccess& keys = node_.keys();
  ReplyGates& gates = node_.gates();
  if (&command != session.last_command) {
    session.last_command = &command;
    session.last_statistics = &node_.statistics().commands[&command];
  }
  const int64_t begin_us = node_.clock().monotonic_us();
  const bool writing = writes(session, command);  // EXEC forgets what it carried

  // The handler looks keys up, and changes them with KeyAccess::change: each effect is added to the
  // open record and applied at once.
  keys.command_begins(session);
  gates.reply_begins(session);
  CommandContext context{node_, keys, session, command, arguments, session.writer()};
  call(context);
  if (writing && session.remote != nullptr) open_record_if_published(node_, session);
  keys.command_ended();

  // The record is whole. It gets its position and its checksum, and is queued: at the end of this
  // turn of the loop it goes to the followers and to the disk. A read makes one, too, if it has met
  // an expired key.
  const bool recorded = log.record_open();
  const Position record = recorded ? seal_command_record(node_, session, writing) : Position();
  ReplyBasis& basis = keys.basis();
  if (recorded) basis.dependency = record.lsn;

  // The reply is sealed with a gate, and leaves when that opens: a write's when its record is on
  // the disks of the write quorum (for MEMBER and CONFIG SET: of a majority), a read's when what
  // it shows is certain.
  std::optional<Gate> gate;
  const Position written = recorded && writing ? record : basis.made_record;
  if (written.lsn != Lsn{0} && !recorded && basis.answers_retry) {
    session.last_write = std::max(session.last_write, written);
    session.see(written);
    gate = retry_gate(session, written);
  } else if (written.lsn != Lsn{0}) {
    session.last_write = written;
    session.see(written);
    gate = Gate{.lsn = written.lsn, .term = written.term, .deadline_us = gates.deadline_us()};
    if (recorded && !(command.flags & command_flag::kSetsOptions)) wait_for_voters(session, *gate);
  } else {
    if (log.leading()) gate = read_gate(session, begin_us);
    if (basis.reads) session.see(shown());
  }
  if (basis.expired_unlogged && !recorded) answer_unlogged(session);
  OutputKind read_kind = OutputKind::kRead;
  if (node_.publications().any()) {
    if (node_.publications().any_message()) read_kind = OutputKind::kPublishingRead;
    node_.publications().publish(recorded ? record : session.last_write, &session);
  }
  if (session.waits_for == nullptr) session.apply_reply_mode();
  const bool revocable =
      node_.waits().tries_again(session) && gate && !session.output.unsealed().empty();
  seal(session, gate, written.lsn != Lsn{0} ? OutputKind::kWrite : read_kind);
  if (revocable) session.output.make_revocable();
  gates.reply_ended(session);
  // A waiter that is being tried again is still listed at its keys: the others come after it.
  if (node_.waits().key_waiters().any_filled() && !node_.waits().tries_again(session) &&
      !node_.scripts().delays_waiters()) {
    serve_key_waiters();
  }
}

// A command that has run ahead of forwarded ones shows nothing of the keyspace, so it has no gate.
void Dispatch::seal(Session& session, const std::optional<Gate>& gate, OutputKind kind) {
  if (session.forwarded != 0) return node_.cluster_interface().hold_reply(session);
  node_.gates().seal(session, gate, kind);
}

// --- Commands that wait for keys.

void Dispatch::serve_key_waiters() {
  if (serving_ || !node_.log().leading()) return;
  serving_ = true;
  node_.waits().key_waiters().serve(node_.keyspace(),
                                    [this](Session& session) { return run_again(session); });
  serving_ = false;
}

void Dispatch::end_expired_waits() {
  for (Session* session : node_.waits().expired_on_keys()) {
    if (!session->awaits_key_here() || session->closing()) continue;
    run_again(*session);
    if (node_.waits().key_waiters().any_filled()) serve_key_waiters();
  }
}

KeyWaiters::Again Dispatch::run_again(Session& session) {
  using Again = KeyWaiters::Again;
  const Blocked& wait = *session.waits_for;
  const Command& command = *wait.command;
  const std::vector<std::string_view> arguments(wait.arguments.begin(), wait.arguments.end());
  if (must_come_again(session, command, arguments)) return Again::kNobody;
  std::string error;
  find_refusal(session, command, arguments, error);
  if (!error.empty() && serving_) return Again::kRefused;
  // Its time is over. Nil would say that there is nothing to take; if that is so, it only reads.
  if (!error.empty() && may_write_at_timeout(node_, wait)) {
    node_.waits().try_again(session, [&] { refuse(session, &command, error); });
    return Again::kDone;
  }
  node_.clock().command_begins();
  node_.waits().try_again(session, [&] { run(session, command, arguments); });
  // Its first run has counted as the call; this one only adds its time, and its error.
  --session.commands_processed;
  if (session.call_report != nullptr) {
    --node_.statistics().commands_for_other_nodes;
  } else {
    --node_.statistics().commands[&command].calls;
    --node_.statistics().commands_processed;
  }
  return Again::kDone;
}

void Dispatch::call(CommandContext& context) {
  Session& session = context.session;
  const Command& command = context.command;
  const size_t reply_begin = session.output.buffer().size();
  const int64_t begin_us = node_.clock().monotonic_us();
  command.handler(context);
  if (context.keys.refused() && !session.executes_transaction) take_back(context, reply_begin);
  ReplyBasis& basis = node_.keys().basis();
  if (command.flags & command_flag::kKeyspaceWide) basis.dependency = node_.log().last().lsn;
  basis.reads |= (command.flags & (command_flag::kReadOnly | command_flag::kWrite)) != 0;
  node_.clock().command_ended(node_.host().monotonic_us());
  if (node_.monitors().commands_observed() || session.call_report != nullptr) {
    show_to_observers(context);
  }
  account_for_call(context, node_.clock().monotonic_us() - begin_us,
                   std::string_view(session.output.buffer()).substr(reply_begin));
}

// --- What must not run here and now.

const Command* Dispatch::resolve(const Session& session, resp::Arguments arguments,
                                 std::string& error) const {
  // A pipeline mostly repeats itself: compare with the last command before hashing.
  const Command* command = session.last_command;
  if (command == nullptr || !base::equal_ignoring_case(command->name, arguments[0])) {
    command = find_command_(arguments[0]);
  }
  if (command == nullptr) {
    error = unknown_command(arguments);
    return nullptr;
  }
  if (!command->subcommands.empty() && arguments.size() >= 2) {
    const Command* subcommand = find_subcommand(*command, arguments[1]);
    if (subcommand == nullptr) {
      error = unknown_subcommand(*command, arguments[1]);
      return nullptr;
    }
    command = subcommand;
  }
  if (!arity_fits(*command, arguments.size()) || command->handler == nullptr) {
    error = base::concat("ERR wrong number of arguments for '", command->name, "' command");
  }
  return command;
}

void Dispatch::find_refusal(const Session& session, const Command& command,
                            resp::Arguments arguments, std::string& error) const {
  using namespace command_flag;
  if (!session.authenticated && !(command.flags & kNoAuth) && !is_peer_hello(command, arguments)) {
    error = "NOAUTH Authentication required.";
    return;
  }
  const Options& options = node_.options().values();
  const ClusterStatus& cluster = node_.cluster_status();
  const bool leads = node_.log().leading();
  const bool writing = writes(session, command);
  if (options.maxmemory != 0 && (leads || follower_checks_maxmemory(node_, session, command)) &&
      node_.eviction().out_of_memory() && needs_memory(node_, session, {command, arguments})) {
    error = kOutOfMemory;
  } else if (leads && node_.log().disk_full() && writing && !(command.flags & kScript) &&
             !is_retry(node_, session, {command, arguments})) {
    error = kDiskFull;  // a script may turn out to only read: it asks write_refusal() itself
  } else if (!leads && cluster.only_voter && node_.log().disk_full() && writing &&
             !(session.in_transaction && (command.flags & kScript))) {
    error = kDiskFull;  // it cannot begin a term, and there is no other leader to ask
  } else if (session.protocol == resp::Protocol::kResp2 && session.subscribed() &&
             !(command.flags & kWhileSubscribed)) {
    error = base::concat(
        "ERR Can't execute '", command.name,
        "': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this "
        "context");
  } else if (!cluster.started && (!(command.flags & kLoading) ||
                                  ((command.flags & kWatches) && options.peers.size() > 1))) {
    error = node_.cluster_interface().why_not_started();
  } else if (cluster.removed && needs_membership(command)) {
    error = kNoMember;
  } else if (session.in_transaction && (command.flags & kNoMulti)) {
    error = "ERR Command not allowed inside a transaction";
  } else if (leads && cluster.version < kNewestNeededVersion &&
             cluster.version < needed_version(session, command)) {
    error = base::concat("ERR '", command.name, "' needs version ",
                         needed_version(session, command), " of the cluster, which has ",
                         cluster.version, ": ", node_.cluster_interface().how_to_upgrade());
  } else if (leads && writing && !changes_membership(command) && lacks_voters(session) &&
             !(command.flags & kScript) && !writes_only_options(session, command)) {
    error = kNoReplicas;
  }
}

std::string_view Dispatch::write_refusal(const Session& session) const {
  if (node_.log().disk_full()) return kDiskFull;
  return lacks_voters(session) ? kNoReplicas : std::string_view();
}

bool Dispatch::must_come_again(const Session& session, const Command& command,
                               resp::Arguments arguments) {
  using namespace command_flag;
  const ClusterStatus& cluster = node_.cluster_status();
  const int64_t now_us = node_.clock().monotonic_us();
  const bool leads = node_.log().leading();
  const bool stopping = node_.shut_down().in_progress();
  if (session.peer != storage::NodeId{0}) return false;
  // This node is stopping, and another one is the leader. Commands that were taken before are
  // answered, and no new ones are taken. So a client whose connection is closed knows that commands
  // without an answer were not executed.
  if (stopping && !leads && cluster.voters > 1 && !(command.flags & kWhileStopping)) return true;
  const ClientPause::Mode pause = node_.client_pause().mode(now_us);
  if (pause == ClientPause::Mode::kAll) return true;
  if (session.in_transaction && !(command.flags & kExec)) return false;  // queued
  if (stopping && has_flag(session, command, kScript)) return true;      // it might never end
  const bool of_keys = has_flag(session, command, kWrite | kReadOnly | kKeyspaceWide);
  if (of_keys && cluster.time_unknown) return true;
  const bool changes = has_flag(session, command, kWrite | kMayReplicate);
  if ((command.flags & (kPubSub | kScript | kExec | kGivesRequestId)) &&
      waits_for_messages(node_, session, command))
    return true;
  if ((cluster.transferring || cluster.being_removed) && !changes) {
    // Without a lease this node may step down before it can confirm the read: the next leader
    // answers it.
    return has_flag(session, command, kReadOnly) && !node_.cluster_interface().lease_covers(now_us);
  }
  if (!changes) return false;
  if (cluster.transferring || stopping) return true;
  if (pause == ClientPause::Mode::kWrite && !of_scripts_or_options(session, command)) return true;
  if (!leads) return false;
  uint64_t bytes = command.flags & kExec ? session.queued_bytes : 0;
  for (const std::string_view argument : arguments) bytes += argument.size();
  return cluster.being_removed || node_.persistence().must_wait_for_room(bytes) ||
         node_.log().uncommitted_bytes() > node_.options().values().max_uncommitted_bytes;
}

Execution Dispatch::come_again(Session& session) {
  node_.waits().postpone(session);
  return Execution::kComeAgain;
}

std::optional<Execution> Dispatch::send_elsewhere(Session& session, const Command& command,
                                                  resp::Arguments arguments) {
  if (!node_.cluster_status().started) return std::nullopt;
  const Placement placement = node_.cluster_interface().place(session, command, arguments);
  switch (placement.kind) {
    case Placement::Kind::kHere:
      return std::nullopt;
    case Placement::Kind::kForwarded:
      break;
    case Placement::Kind::kRetryLater:
      return come_again(session);
    case Placement::Kind::kRetryWhenWoken:
      session.postpone();
      return Execution::kComeAgain;
    case Placement::Kind::kRefused:
      refuse(session, &command, placement.error);
      break;
  }
  return Execution::kDone;
}

void Dispatch::refuse(Session& session, const Command* command, std::string_view error) {
  if (session.in_transaction) session.transaction_broken = true;
  if (command != nullptr && (command->flags & command_flag::kExec)) {
    // As in Redis, a refused EXEC discards the transaction.
    node_.transactions().discard(session);
    node_.cluster_interface().unwatch(session);
    reply_discarded(session, error);
  } else {
    session.writer().error(error);
  }
  node_.tracking().command_refused(session);
  account_for_refusal(node_, session, command, session.output.unsealed());
  session.apply_reply_mode();
  seal(session, std::nullopt, OutputKind::kRead);
}

Execution Dispatch::protocol_error(Session& session, std::string_view message) {
  if (session.forwarded != 0) return come_again(session);  // what came before is answered first
  ++node_.statistics().protocol_errors;
  session.writer().error(base::concat("ERR ", message));
  node_.statistics().count_error(session.output.unsealed());
  session.close_when_sent();
  node_.gates().seal_now(session);
  return Execution::kDone;
}

void Dispatch::queue_in_transaction(Session& session, const Command& command,
                                    resp::Arguments arguments) {
  for (std::string_view argument : arguments) {
    session.queued_bytes += argument.size() + sizeof(std::string);
  }
  session.queued_fields += arguments.size() + 1;
  const bool too_long = session.queued_fields > kMaxTransactionFields;
  if (too_long || session.queued_bytes > kMaxTransactionBytes) {
    session.queued.clear();
    refuse(session, &command,
           too_long ? "ERR the transaction has more than 16 million commands and arguments"
                    : "ERR the transaction is larger than 1 GiB");
    return;
  }
  QueuedCommand queued{&command, {}};
  queued.arguments.reserve(arguments.size());
  base::LongLoop loop;
  for (const std::string_view each : arguments) {
    loop.step_over(each.size());
    queued.arguments.push_back(base::copy_of_long(each));
  }
  session.queued.push_back(std::move(queued));
  session.writer().simple_string("QUEUED");
  session.apply_reply_mode();
  seal(session, std::nullopt, OutputKind::kRead);
}

// --- Gates.

replication::WriteQuorum Dispatch::write_quorum_of(const Session& session) const {
  return session.write_quorum.value_or(node_.cluster_status().write_quorum);
}

bool Dispatch::lacks_voters(const Session& session) const {
  const size_t needed =
      std::max(write_quorum_of(session).needed(node_.cluster_status().voters),
               static_cast<size_t>(node_.options().values().min_replicas_to_write) + 1);
  return needed > 1 && needed > node_.cluster_interface().reachable_voters();
}

// The members may change before the gate opens. So "majority" and "all" are counted when it opens.
void Dispatch::wait_for_voters(const Session& session, Gate& gate) const {
  const uint16_t setting = write_quorum_of(session).setting();
  gate.all = setting == replication::WriteQuorum::kAll;
  if (gate.all || setting == replication::WriteQuorum::kMajority) return;
  gate.voters = setting;
  gate.committed = setting >= node_.cluster_status().voters / 2 + 1;
  if (gate.may_open_before_commit()) node_.gates().early_write(gate.lsn);
}

// The reply to a retry waits for the commit of `record`, and for the write quorum of the retry's
// connection if that is more than half of the voters.
std::optional<Gate> Dispatch::retry_gate(const Session& session, Position record) const {
  Gate gate{.lsn = record.lsn, .term = record.term, .deadline_us = node_.gates().deadline_us()};
  const size_t voters = node_.cluster_status().voters;
  if (write_quorum_of(session).needed(voters) > voters / 2) wait_for_voters(session, gate);
  if (node_.cluster_interface().gate_view().opens(gate)) return std::nullopt;
  return gate;
}

// What a read's reply waits for at the leader: that the records it shows are committed, and that
// this node was certainly the leader when it read. A follower only shows what is committed.
std::optional<Gate> Dispatch::read_gate(const Session& session, int64_t begin_us) const {
  ClusterInterface& cluster = node_.cluster_interface();
  const ReplyBasis& basis = node_.keys().basis();
  Gate gate;
  if (basis.dependency > node_.log().commit().lsn) gate.lsn = basis.dependency;
  // With consistency `prefix` a read may be old, so nothing has to be confirmed. A write that has
  // changed nothing, such as SETNX of a key that exists, must not have decided by old data.
  constexpr uint64_t kMayWrite = command_flag::kWrite | command_flag::kExec;
  if (basis.reads && !node_.cluster_status().only_voter && !cluster.lease_covers(begin_us) &&
      (node_.consistency_of(session) != Consistency::kPrefix ||
       (session.last_command->flags & kMayWrite))) {
    gate.read_us = cluster.confirm_leadership(begin_us);
  }
  if (gate.lsn == Lsn{0} && gate.read_us == INT64_MIN) return std::nullopt;
  gate.deadline_us = node_.gates().deadline_us();
  return gate;
}

// The earliest position that has everything that the last command has shown.
Position Dispatch::shown() const {
  const RecordLog& log = node_.log();
  const Lsn dependency = node_.keys().basis().dependency;
  if (!log.leading()) return log.applied();
  if (dependency <= log.commit().lsn) return log.commit();
  const auto term = node_.cluster_interface().term_at(dependency);
  return {term.value_or(log.last().term), dependency};  // not proposed yet
}

// The reply hides an expired key, but on a full disk no record deletes it. The next leader's clock
// may be a little behind and show the key again. So the reply becomes an error.
void Dispatch::answer_unlogged(Session& session) const {
  if (node_.cluster_status().voters <= 1) return;
  session.output.drop_unsealed();
  session.writer().error(kExpiredUnlogged);
}

}  // namespace kvorum::server
