#include "server/engine/dispatch/dispatch.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/long_work.h"
#include "base/text.h"
#include "server/engine/access/access.h"
#include "server/engine/client_memory.h"
#include "server/engine/command/command_traits.h"
#include "server/engine/dispatch/call_accounting.h"
#include "server/engine/dispatch/command_record.h"
#include "server/engine/dispatch/current_users.h"
#include "server/engine/dispatch/gate_choice.h"
#include "server/engine/dispatch/growing_reply.h"
#include "server/engine/dispatch/holds.h"
#include "server/engine/dispatch/index_rights.h"
#include "server/engine/dispatch/newest_changes.h"
#include "server/engine/dispatch/other_nodes.h"
#include "server/engine/dispatch/oversized_keys.h"
#include "server/engine/dispatch/published_messages.h"
#include "server/engine/dispatch/refusals.h"
#include "server/engine/dispatch/renamed_commands.h"
#include "server/engine/dispatch/replayed_command.h"
#include "server/engine/dispatch/request_ids.h"
#include "server/engine/dispatch/rights.h"
#include "server/engine/dispatch/row_choice.h"
#include "server/engine/dispatch/sentinel_hello.h"
#include "server/engine/dispatch/transaction_undo.h"
#include "server/engine/dispatch/uncommitted_settings.h"
#include "server/engine/dispatch/waiting_for_parts.h"
#include "server/engine/dispatch/watch_turns.h"
#include "server/engine/interfaces/cluster_interface.h"
#include "server/engine/interfaces/script_interface.h"
#include "server/engine/keys/eviction.h"
#include "server/engine/keys/expiry_piles.h"
#include "server/engine/log/disk_writer.h"
#include "server/engine/node.h"
#include "server/engine/options/module_options.h"
#include "server/engine/replies/monitor.h"
#include "server/engine/replies/reply_gates.h"
#include "server/engine/replies/tracking.h"
#include "server/engine/replies/waiting_sessions.h"
#include "server/engine/search/index_upkeep.h"
#include "server/engine/search/pattern_job.h"
#include "server/engine/session/key_waiters.h"
#include "server/engine/session/transactions.h"

namespace kvorum::server {

using storage::Lsn;
using storage::Position;

namespace {

constexpr std::string_view kExpiredUnlogged =
    "TRYAGAIN An expired key cannot be deleted, as the disk is full; leadership is being handed "
    "over. Ask again.";

bool runs_scripts(Node& node, const Session& session, const Invocation& call) {
  return has_flag(session, without_request_id(node.commands(), session, call).command,
                  command_flag::kScript);
}

// False: the command writes, and has to wait until more has been evicted.
bool evict_before(Node& node, const Session& session, const Command& command) {
  using namespace command_flag;
  if (session.multi.open && !(command.flags & kExec)) return true;  // only queued
  if (!(command.flags & (kWrite | kReadOnly | kScript | kExec))) return true;
  return node.eviction().make_room() || !writes(session, command);
}

bool waits_for_background_work(Node& node, Session& session, const Invocation& invocation) {
  const Invocation inner = without_request_id(node.commands(), session, invocation);
  const auto may_read = [&](const search::NamedIndex& named) {
    return !denied_prefix(session, inner.command, inner.arguments[1], named.definition, kReadsKey);
  };
  if (session.proxy.part != nullptr && session.proxy.part->job != nullptr) return false;
  if (node.index_upkeep().must_wait_for_build(session, inner.command, inner.arguments)) return true;
  if (merges_parts(node, session) && reads_index(inner.command))
    return must_wait_for_parts(node, session, inner.arguments, may_read);
  return node.index_upkeep().must_wait_for_receipt(session, inner.command, inner.arguments) ||
         node.index_upkeep().must_wait_for_patterns(session, inner.command, inner.arguments,
                                                    may_read) ||
         node.expiry_piles().delay(session, inner.command, inner.arguments);
}

bool pops_and_blocks(Node& node, const Session& session, const Invocation& call) {
  if (!(call.command.flags & (command_flag::kBlocking | command_flag::kGivesRequestId))) [[likely]]
    return false;
  const Invocation inner = without_request_id(node.commands(), session, call);
  return is_blocking_pop(inner.command, inner.arguments);
}

// A cheap test that spares most commands the look-ups of uncommitted_settings.h.
bool may_meet_uncommitted_settings(Node& node, const Session& session, const Command& command) {
  using namespace command_flag;
  return node.log().settings_may_be_uncommitted() || session.login.awaits_users ||
         (command.flags & (kShowsOptions | kSetsUsers | kExec)) ||
         (session.reads.wait.has_value() && node.log().leading());
}

void reply_discarded(Session& session, std::string_view error) {
  if (error.starts_with("ERR ")) error.remove_prefix(4);
  session.writer().error(base::concat("EXECABORT Transaction discarded because of: ", error));
}

// False where no other leader can take the command over, or its own node sees to that.
bool may_go_to_next_leader(Node& node, const Session& session) {
  return !node.cluster_status().only_voter && !session.proxy.is_for_other_node() &&
         node.log().leading();
}

// `unguarded`: it is a write whose reply cannot tell of its loss. Only the errors of later commands
// can, so none of them is kept until it is committed.
void keep_for_next_leader(const CommandContext& context, bool repeatable, bool unguarded) {
  Session& session = context.session;
  const RecordLog& log = context.node.log();
  if (repeatable && may_go_to_next_leader(context.node, session) &&
      std::max(session.write_elsewhere, session.unguarded_write) <= log.commit()) {
    context.node.cluster_interface().forwarded().keep(session, context.command, context.arguments);
  } else if (session.output.kept_bytes() != 0) {
    session.output.forget_commands();
  }
  if (unguarded) session.unguarded_write = log.last();
}

auto prepare_undo_and_repeat(Node& node, Session& session, const Command& command) {
  if ((command.flags & command_flag::kExec) && may_go_to_next_leader(node, session))
    node.cluster_interface().forwarded().note_transaction(session);
  return TransactionUndo::prepare(node, session, command);
}

// The command has met a limit while it ran: nothing of it remains but an error.
void take_back(CommandContext& context, size_t reply_begin) {
  const std::string_view error = context.keys.take_back();
  if (has_uncommitted_options(context.node)) context.keys.depend_on(context.node.log().last().lsn);
  context.session.output.drop_from(reply_begin);
  if (context.command.flags & command_flag::kExec) return reply_discarded(context.session, error);
  context.reply.error(error);
}

// MONITOR shows a command after it ran, as in Redis: SELECT with its new database, EXEC after the
// commands that it ran.
[[gnu::noinline]] void show_to_monitors(const CommandContext& context) {
  Node& node = context.node;
  if (context.session.proxy.part != nullptr) return;
  if (node.monitors().shows(context.session) && !node.waits().tries_again(context.session) &&
      !(context.command.flags & (command_flag::kSkipMonitor | command_flag::kAdmin))) {
    node.monitors().feed(context.session, context.arguments);
  }
  // The line of a command that runs ahead is held with its reply.
  if (!context.session.inside.any() && context.session.forwarding.commands == 0)
    node.monitors().send();
}

}  // namespace

Dispatch::Dispatch(Node& node)
    : node_(node),
      gates_(node.gates()),
      waits_(node.waits()),
      monitors_(node.monitors()),
      tracking_(node.tracking()),
      indexes_(node.index_upkeep()),
      blocked_(node, *this) {}

void Dispatch::options_changed() {
  const Options& options = node_.options().values();
  options_ask_for_regions_ = !options.region_name.empty() || !options.region_join.empty() ||
                             options.region_read_quorum != "1" ||
                             options.region_write_quorum != "1";
  const uint64_t of_clients = limit_of_client_buffers(options);
  longest_reply_bytes_ = options.memory_limit == 0 ? 0
                         : of_clients == 0         ? options.memory_limit
                                                   : std::max(of_clients, options.max_reply_bytes);
}

inline bool Dispatch::expects_regions(const Session& session) const {
  return (options_ask_for_regions_ || session.regions.write_quorum.has_value()) &&
         node_.has_regions();
}

Execution Dispatch::execute(Session& session, resp::Arguments arguments) {
  const Execution execution = node_.options().values().command_names.empty()
                                  ? execute_now(session, arguments)
                                  : execute_renamed(session, arguments);
  if (execution == Execution::kDone) {
    session.reads.command_done();
    session.regions.round = 0;
  }
  return execution;
}

[[gnu::noinline]] Execution Dispatch::execute_renamed(Session& session, resp::Arguments arguments) {
  std::vector<std::string_view> copy;
  const std::string error =
      use_table_names(node_.commands(), node_.options().values(), session, arguments, copy);
  if (error.empty()) return execute_now(session, arguments);
  session.activity.last_interaction_us = node_.clock().monotonic_us();
  return refuse_when_there_is_room(session, nullptr, other_refusal(error));
}

// So it has the rights, the route and the record of CONFIG SET, also in a transaction.
[[gnu::noinline]] Dispatch::Verdict Dispatch::execute_as_config_set(Session& session,
                                                                    resp::Arguments arguments) {
  const ModuleOption* option = find_module_option(arguments[2]);
  if (option == nullptr || !option->is_of_search()) return std::nullopt;
  const std::array<std::string_view, 4> words = {"config", "set", option->name, arguments[3]};
  return execute_now(session, words);
}

// --- The stages. Each check in them begins with a test that is cheap for a usual command.

[[gnu::always_inline]] inline Dispatch::Verdict Dispatch::authorise(Session& session,
                                                                    const Command& command,
                                                                    resp::Arguments arguments) {
  if (may_meet_uncommitted_settings(node_, session, command)) [[unlikely]] {
    const Placement placement = place_by_committed_settings(node_, session, command);
    if (const auto waits = follow(placement, session, command)) return waits;
  }
  if (plainly_allowed(session, command, arguments)) return std::nullopt;
  return deny_without_right(session, command, arguments);
}

[[gnu::always_inline]] inline Dispatch::Verdict Dispatch::classify(Session& session,
                                                                   const Command*& command,
                                                                   resp::Arguments arguments) {
  if (!(command->flags & kRowMayDiffer)) return std::nullopt;
  if (command->flags & command_flag::kAsConfigSet) return execute_as_config_set(session, arguments);
  if (runs_scripts(node_, session, {*command, arguments}) && node_.scripts().delays_scripts())
    return come_again(session);
  command = &choose_row(node_, session, *command, arguments);
  return std::nullopt;
}

[[gnu::always_inline]] inline Dispatch::Verdict Dispatch::admit(Session& session,
                                                                const Command& command,
                                                                resp::Arguments arguments,
                                                                Refusal& refusal) {
  // First, so that a full or paused shard still redirects.
  const bool checks_slots = node_.shard_status().checks_slots;
  if (checks_slots)
    session.reads.searches_shards =
        reads_index(command) || (command.flags & command_flag::kOfCursor);
  if (checks_slots && node_.shards().is_misplaced(session, command, arguments, refusal)) {
    // Several client libraries do not retry after -TRYAGAIN.
    if (refusal.kind == RefusalKind::kTryAgain && node_.shard_status().awaits_slots)
      return come_again(session);
    if (refusal.kind == RefusalKind::kMoved && node_.shard_status().spreads_move)
      return come_again(session);
    return refuse_after_forwarded(session, command, refusal);
  }
  if (node_.options().values().maxmemory != 0 && !evict_before(node_, session, command)) {
    return come_again(session);
  }
  find_refusal(node_, session, command, arguments, refusal);
  if (refusal) return refuse_after_forwarded(session, command, refusal);
  if (is_held(node_, session, command, arguments)) return come_again(session);
  return std::nullopt;
}

[[gnu::always_inline]] inline Dispatch::Verdict Dispatch::place(Session& session,
                                                                const Command& command,
                                                                resp::Arguments arguments) {
  if ((command.flags & kMayNeedNewestUsers) &&
      needs_newest_users(node_, session, command, arguments)) {
    if (const auto waits = follow(place_by_newest_users(node_, session), session, command))
      return waits;
  }
  if (session.output.kept_are_in_doubt()) return come_again(session);
  if (!node_.log().leading() || session.forwarding.commands != 0 || session.forwarding.watches ||
      ((command.flags & kMayConcernOtherNodes) && is_placed_among_nodes(session, command))) {
    if (const auto elsewhere = send_elsewhere(session, command, arguments)) return elsewhere;
  }
  if (session.multi.open && !runs_inside_multi(command)) {
    queue_in_transaction(session, command, arguments);
    return Execution::kDone;
  }
  // It runs at this node, or not at all.
  if (!node_.access().trusts_users_at(node_.clock().monotonic_us()) &&
      !only_listens_to_sentinel(session, command, arguments)) {
    if (const auto waits = wait_until_users_are_trusted(session, command)) return waits;
  }
  if (node_.region_status().active || expects_regions(session)) [[unlikely]] {
    if (const auto waits = place_in_region(session, command, arguments)) return waits;
  }
  if (node_.shard_status().alone_or_stopped) [[unlikely]] {
    if (const auto refused = place_in_shard(session, command, arguments)) return refused;
  }
  constexpr uint64_t kMayWait = ExpiryPiles::kMayMeetPile | command_flag::kWatches |
                                command_flag::kOfCursor | command_flag::kCopiesAllData;
  if (!(command.flags & kMayWait)) return std::nullopt;
  if (waits_for_background_work(node_, session, {command, arguments}) ||
      waits_for_turn_to_watch(node_, session, command, arguments)) {
    return come_again(session);
  }
  if (!(command.flags & command_flag::kCopiesAllData)) return std::nullopt;
  return follow(place_by_answered_writes(node_, session, command, arguments), session, command);
}

Execution Dispatch::execute_now(Session& session, resp::Arguments arguments) {
  node_.clock().command_begins();
  session.activity.last_interaction_us = node_.clock().monotonic_us();
  Refusal refusal;
  const Command* command = node_.commands().resolve(session, arguments, refusal.reason);
  if (refusal) return refuse_when_there_is_room(session, command, refusal);
  if (const Verdict ends = authorise(session, *command, arguments)) return *ends;
  if (const Verdict ends = classify(session, command, arguments)) return *ends;
  if (const Verdict ends = admit(session, *command, arguments, refusal)) return *ends;
  if (const Verdict ends = place(session, *command, arguments)) return *ends;
  run(session, *command, arguments);
  return Execution::kDone;
}

// The way of a write from the command to the sealed gate. What comes after it, and what happens
// when something fails on the way: docs/internals/architecture.md, The life of a write.
void Dispatch::run(Session& session, const Command& command, resp::Arguments arguments) {
  RecordLog& log = node_.log();
  KeyAccess& keys = node_.keys();
  note_last_command(node_.statistics(), session, command);
  const int64_t begin_us = node_.clock().monotonic_us();
  const bool writing = writes(session, command);  // EXEC forgets what it carried
  const auto undo = command.flags & (command_flag::kExec | command_flag::kSetsOptions)
                        ? prepare_undo_and_repeat(node_, session, command)
                        : nullptr;

  // The handler looks keys up, and changes them with KeyAccess::change: each effect is added to the
  // open record and applied at once.
  keys.command_begins(session);
  if (log.settings_may_be_uncommitted() && shows_uncommitted_settings(node_, session, command)) {
    keys.depend_on(log.last().lsn);
  }
  gates_.reply_begins(session);
  CommandContext context{node_, keys, session, command, arguments, session.writer()};
  call(context);
  if (writing && session.proxy.client != nullptr)
    open_record_if_published(log, node_.publications(), keys, session);
  keys.command_ended();

  // The record gets its position and its checksum, and goes to the followers and to the disk at the
  // end of this turn of the loop. A read makes one, too, if it has met an expired key.
  const bool recorded = log.record_open();
  const bool pops = pops_and_blocks(node_, session, {command, arguments});
  const Position record =
      recorded ? seal_command_record(node_, session, writing, pops) : Position();
  ReplyBasis& basis = keys.basis();
  if (recorded) basis.dependency = record.lsn;

  // The reply is sealed with a gate, and leaves when that opens: a write's when its record is on
  // the disks of the write quorum (for MEMBER, REGION, CONFIG SET and ACL: of a majority), a read's
  // when what it shows is certain.
  const Position written = recorded && writing ? record : basis.made_record;
  std::optional<Gate> gate = choose_gate(node_, session, command, written, recorded, begin_us);
  if (node_.region_status().active) [[unlikely]]
    wait_for_regions(node_, session, writing, written, gate);
  if (basis.expired_unlogged && !recorded) answer_unlogged(session);
  OutputKind kind = written.lsn != Lsn{0} ? OutputKind::kWrite : OutputKind::kRead;
  if (pops && gate && kind == OutputKind::kWrite) gate->pop = Gate::Pop::kYes;
  if (node_.publications().any()) publish_collected(node_, session, record, gate, kind);
  if (session.waits_for == nullptr) {
    session.apply_reply_mode();
  } else {
    session.waits_for->read_gate = gate;
  }
  if (session.publisher.awaited_message != 0) wait_for_published(gates_, session, gate, kind);
  const bool answered = session.output.has_unsealed();
  const bool failed = undo != nullptr && session.output.unsealed().starts_with('-');
  seal(session, gate, kind);
  if (waits_.tries_again(session)) {
    if (gate && answered) session.output.make_revocable();
  } else if (session.output.gated() || !answered) {
    keep_for_next_leader(context, answered && kind != OutputKind::kPublishingRead,
                         writing && (!answered || (gate && gate->may_open_before_commit())));
  }
  if (undo != nullptr && answered) undo->follow_reply(node_, session, failed);
  gates_.reply_ended(session);
  // A waiter that is being tried again is still listed at its keys: the others come after it.
  if (waits_.key_waiters().any_filled() && !waits_.tries_again(session) &&
      !node_.scripts().delays_waiters()) {
    blocked_.serve();
  }
}

// A command that has run ahead of forwarded ones shows nothing of the keyspace, so it has no gate.
void Dispatch::seal(Session& session, const std::optional<Gate>& gate, OutputKind kind) {
  if (session.forwarding.commands != 0)
    return node_.cluster_interface().forwarded().hold_reply(session);
  gates_.seal(session, gate, kind);
}

void Dispatch::call(CommandContext& context) {
  Session& session = context.session;
  const Command& command = context.command;
  const size_t reply_begin = session.output.buffer().size();
  const int64_t begin_us = node_.clock().monotonic_us();
  ++running_calls_;
  if (longest_reply_bytes_ == 0) {
    command.handler(context);
  } else {
    call_with_limited_reply(context);
  }
  context.keys.check_changes();
  if (node_.options().values().maxmemory != 0) refuse_oversized_keys(context);
  if (context.keys.refused() && !session.inside.any()) take_back(context, reply_begin);
  ReplyBasis& basis = node_.keys().basis();
  if (command.flags & command_flag::kKeyspaceWide) depend_on_all_it_shows(node_, command);
  // Not INFO, which has to answer when nothing can be committed.
  if ((command.flags & command_flag::kShowsOptions) && command.kind == CommandKind::kSetting &&
      has_uncommitted_options(node_)) {
    context.keys.depend_on(node_.log().last().lsn);
  }
  basis.reads |= (command.flags & (command_flag::kReadOnly | command_flag::kWrite)) != 0;
  if (command.flags & command_flag::kWrite) indexes_.keep_up(context.keys);
  node_.clock().command_ended(node_.host().rough_monotonic_us());
  if (monitors_.anyone() || session.proxy.call_report != nullptr) show_to_monitors(context);
  if (tracking_.anyone()) tracking_.command_ran(context);
  const int64_t duration_us = node_.clock().monotonic_us() - begin_us;
  if (--running_calls_ == 0) node_.statistics().commands_us += static_cast<uint64_t>(duration_us);
  const PatternJob* const patterns = session.reads.patterns.get();
  account_for_call(context, duration_us + (patterns == nullptr ? 0 : patterns->worked_us()),
                   std::string_view(session.output.buffer()).substr(reply_begin));
  // Every 1,024 us, for a pipeline whose commands are each too short to send a heartbeat.
  if ((begin_us >> 10) != ((begin_us + duration_us) >> 10)) base::keep_alive();
}

void Dispatch::call_with_limited_reply(CommandContext& context) {
  OutputQueue& output = context.session.output;
  const size_t begin = output.buffer().size();
  const bool has_limit = !context.session.settings.no_evict && !replays_source(node_);
  GrowingReply limit(context.keys, output.buffer(),
                     has_limit ? begin + longest_reply_bytes_ : SIZE_MAX);
  context.reply.ask_after(begin + GrowingReply::kShortBytes, &limit);
  context.command.handler(context);
  const bool is_whole = context.reply.has_room(0);
  context.reply.ask_after(SIZE_MAX, nullptr);
  if (is_whole) return;
  output.drop_from(begin);
  context.reply.error(kReplyTooLong);
  context.keys.refuse(kReplyTooLong);
}

Refusal Dispatch::refusal_of_place(const Session& session, const Command& command,
                                   resp::Arguments arguments) {
  if (node_.region_status().active) return node_.regions().refusal(session, command, arguments);
  Refusal refusal;
  const bool checked_by_exec = session.inside.transaction && !session.inside.script;
  if (node_.shard_status().checks_slots && !checked_by_exec)
    node_.shards().is_misplaced(session, command, arguments, refusal);
  return refusal;
}

void Dispatch::call_inside(CommandContext& context) {
  const Refusal refusal = refusal_of_place(context.session, context.command, context.arguments);
  if (refusal) {
    context.reply.error(refusal.text());
    return context.keys.refuse(refusal.text());
  }
  context.keys.check_heap();
  if (context.keys.refused()) return context.reply.error(kNoRoomToWork);
  call(context);
}

void Dispatch::call_if_allowed(CommandContext& context) {
  Session& session = context.session;
  const std::string error = check_rights(node_, session, context.command, context.arguments);
  if (error.empty()) return call_inside(context);
  context.reply.error(error);
  account_for_refusal(node_.statistics(), session, &context.command, base::concat("-", error));
}

// --- What must not run here and now.

Execution Dispatch::come_again(Session& session) {
  waits_.postpone(session);
  return Execution::kComeAgain;
}

Dispatch::Verdict Dispatch::send_elsewhere(Session& session, const Command& command,
                                           resp::Arguments arguments) {
  if (!node_.cluster_status().started) return std::nullopt;
  // The leader may not have the password that let this client in. And it does not see the commands
  // of a transaction that stay at this node.
  if (!node_.access().logins().knows_cluster_login() ||
      ((command.flags & command_flag::kExec) && any_queued_has(session, command_flag::kAdmin))) {
    if (const auto waits = wait_until_users_are_trusted(session, command)) return waits;
  }
  return follow(node_.cluster_interface().routing().place(session, command, arguments), session,
                command);
}

Dispatch::Verdict Dispatch::follow(const Placement& placement, Session& session,
                                   const Command& command) {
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
      if (placement.refusal.is_temporary() && subscribes(session, command))
        return keep_unconfirmed(session);
      refuse(session, &command, placement.refusal);
      break;
  }
  return Execution::kDone;
}

[[gnu::noinline]] Dispatch::Verdict Dispatch::place_in_region(Session& session,
                                                              const Command& command,
                                                              resp::Arguments arguments) {
  return follow(node_.regions().place(session, command, arguments), session, command);
}

[[gnu::noinline]] Dispatch::Verdict Dispatch::place_in_shard(Session& session,
                                                             const Command& command,
                                                             resp::Arguments arguments) {
  return follow(here_unless(node_.shards().guard(session, command, arguments)), session, command);
}

// A right that was granted through another node holds here at once: before a follower says no, it
// catches up.
[[gnu::noinline]] Dispatch::Verdict Dispatch::deny_without_right(Session& session,
                                                                 const Command& command,
                                                                 resp::Arguments arguments) {
  const Denial denial = find_denial(node_, session, command, arguments);
  if (!denial) return std::nullopt;
  // The forwarded commands before it may grant the right.
  if (session.forwarding.commands != 0) return come_again(session);
  if (denial.reason != Denial::Reason::kNoLogin) {
    if (const auto waits = follow(place_by_newest_users(node_, session), session, command))
      return waits;
  }
  if (denial.reason == Denial::Reason::kNoLogin) {
    if (!node_.access().users().known() && subscribes(session, command))
      return keep_unconfirmed(session);
    dismiss_sentinel(node_.migration_status(), session, arguments);
  }
  refuse(session, &command, other_refusal(deny(node_, session, command, denial)));
  return Execution::kDone;
}

[[gnu::noinline]] Dispatch::Verdict Dispatch::wait_until_users_are_trusted(Session& session,
                                                                           const Command& command) {
  return follow(place_by_trusted_users(node_, session, command), session, command);
}

// The forwarded commands before it may remove the reason.
Execution Dispatch::refuse_after_forwarded(Session& session, const Command& command,
                                           const Refusal& refusal) {
  if (session.forwarding.commands != 0) return come_again(session);
  if (refusal.is_temporary() && subscribes(session, command)) return keep_unconfirmed(session);
  return refuse_when_there_is_room(session, &command, refusal);
}

// Libraries do not repeat a refused subscription, so it waits for as long as an outage lasts. The
// input is not read meanwhile, and clients that give up and reconnect would use up maxclients.
Execution Dispatch::keep_unconfirmed(Session& session) {
  constexpr int64_t kHangUpCheckUs = 1'000'000;
  const int64_t now_us = node_.clock().monotonic_us();
  int64_t& check_us = session.reads.hang_up_check_us;
  if (now_us >= check_us) {
    const bool has_waited = std::exchange(check_us, now_us + kHangUpCheckUs) != 0;
    if (has_waited && session.has_hung_up()) {
      session.close_now();
      return Execution::kDone;
    }
  }
  session.reads.wait.reset();  // the next attempt has a timeout of its own
  return come_again(session);
}

Execution Dispatch::refuse_when_there_is_room(Session& session, const Command* command,
                                              const Refusal& refusal) {
  if (session.forwarding.held_output_bytes > kMaxHeldOutputBytes) return come_again(session);
  // A client library keeps a connection that answers, even if all answers are errors.
  if (refusal.kind == RefusalKind::kNoMember) session.close_when_sent();
  refuse(session, command, refusal);
  return Execution::kDone;
}

void Dispatch::refuse(Session& session, const Command* command, const Refusal& refusal) {
  const std::string error = refusal.text();
  if (session.multi.open) session.multi.broken = true;
  const bool of_exec = command != nullptr && (command->flags & command_flag::kExec);
  if (of_exec) {
    // As in Redis, a refused EXEC discards the transaction.
    node_.transactions().discard(session);
    node_.cluster_interface().forwarded().unwatch(session);
  }
  // Cluster clients look for these codes at the beginning of the error.
  if (of_exec && refusal.kind != RefusalKind::kMoved && refusal.kind != RefusalKind::kCrossSlot) {
    reply_discarded(session, error);
  } else {
    session.writer().error(error);
  }
  node_.transactions().leave_queue(session);
  tracking_.command_refused(session);
  account_for_refusal(node_.statistics(), session, command, session.output.unsealed());
  session.apply_reply_mode();
  seal(session, refusal_gate(node_, command, refusal.kind), OutputKind::kRead);
}

Execution Dispatch::protocol_error(Session& session, std::string_view message) {
  if (session.forwarding.commands != 0)
    return come_again(session);  // what came before is answered first
  ++node_.statistics().protocol_errors;
  session.writer().error(base::concat("ERR ", message));
  node_.statistics().count_error(session.output.unsealed());
  session.close_when_sent();
  std::optional<Gate> gate;
  if (has_uncommitted_options(node_)) gate = last_record_gate(node_);  // for max-bulk-bytes
  gates_.seal(session, gate, OutputKind::kRead);
  return Execution::kDone;
}

void Dispatch::queue_in_transaction(Session& session, const Command& command,
                                    resp::Arguments arguments) {
  const std::string_view error = session.multi.add(command, arguments);
  if (!error.empty()) return refuse(session, &command, other_refusal(error));
  session.writer().simple_string("QUEUED");
  session.apply_reply_mode();
  seal(session, std::nullopt, OutputKind::kRead);
}

// The reply hides an expired key, but on a full disk no record deletes it. The next leader's clock
// may be a little behind and show the key again. So the reply becomes an error.
void Dispatch::answer_unlogged(Session& session) const {
  if (node_.cluster_status().voters <= 1) return;
  session.output.drop_unsealed();
  session.writer().error(kExpiredUnlogged);
}

}  // namespace kvorum::server
