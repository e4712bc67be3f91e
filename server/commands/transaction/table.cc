// MULTI, EXEC, DISCARD, WATCH, UNWATCH. What EXEC runs becomes one record: all or nothing.
#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "base/long_work.h"
#include "base/text.h"
#include "server/cluster/commands/sentinel_handlers.h"
#include "server/commands/long_reply.h"
#include "server/commands/transaction/once.h"
#include "server/engine/client_memory.h"
#include "server/engine/command/command.h"
#include "server/engine/command/command_traits.h"
#include "server/engine/dispatch/transaction_undo.h"
#include "server/engine/dispatch/watch_turns.h"
#include "server/engine/interfaces/cluster_interface.h"
#include "server/engine/keys/rollback.h"
#include "server/engine/node.h"
#include "server/engine/replies/reply_gates.h"
#include "server/engine/session/session.h"
#include "server/engine/session/transactions.h"
#include "server/migration/commands/handlers.h"

namespace kvorum::server {

namespace {

// MULTI
void multi(CommandContext& context) {
  if (context.session.multi.open) {
    context.reply.error("ERR MULTI calls can not be nested");
    return;
  }
  context.session.multi.open = true;
  context.reply.ok();
}

// DISCARD
void discard(CommandContext& context) {
  if (!context.session.multi.open) {
    context.reply.error("ERR DISCARD without MULTI");
    return;
  }
  end_turn_to_watch(context.node, context.session, {});
  context.node.transactions().discard(context.session);
  context.node.cluster_interface().forwarded().unwatch(context.session);
  context.reply.ok();
}

// The arguments of the commands that add data.
uint64_t bytes_to_store(const std::vector<QueuedCommand>& queued) {
  uint64_t bytes = 0;
  base::LongLoop loop;
  for (const QueuedCommand& each : queued) {
    loop.step();
    if (!(each.command->flags & command_flag::kDenyOom)) continue;
    for (size_t i = 1; i < each.arguments.size(); ++i) bytes += each.arguments[i].size();
  }
  return bytes;
}

// Replaces the reply of EXEC so far. `error`: the reply of the command that has failed.
void reply_rolled_back(CommandContext& context, size_t number, const Command& command,
                       std::string_view error) {
  const std::string text = base::concat("EXECABORT Transaction rolled back because command ",
                                        number, " (", command.name, ") failed: ", error.substr(1));
  context.session.output.drop_unsealed();
  context.reply.error(text);
}

// True if a command has done what cannot be undone.
bool run_queued(CommandContext& context, const std::vector<QueuedCommand>& queued) {
  const int database = context.session.database;
  const resp::Protocol protocol = context.session.protocol;
  context.reply.array(queued.size());
  context.session.inside.transaction = true;
  std::vector<std::string_view> arguments;
  LongReply reply(context);
  bool failed = false, irreversible = false;
  for (size_t i = 0; i < queued.size() && !failed; ++i) {
    if (context.keys.refused() || !reply.make_room()) break;
    const QueuedCommand& each = queued[i];
    const size_t reply_begin = context.session.output.unsealed().size();
    arguments.assign(each.arguments.begin(), each.arguments.end());
    // A new writer for each: a queued HELLO may have changed the protocol.
    CommandContext inner{context.node,  context.keys, context.session,
                         *each.command, arguments,    context.session.writer()};
    context.node.dispatch().call_if_allowed(inner);
    base::keep_alive();  // many commands add up, even if none is long enough to call it
    const std::string_view answer = context.session.output.unsealed().substr(reply_begin);
    irreversible |= cannot_be_undone(each) && !answer.starts_with('-');
    failed = context.session.settings.rolls_back && answer.starts_with('-');
    if (failed) reply_rolled_back(context, i + 1, *each.command, answer);
  }
  context.session.inside.transaction = false;
  if (!context.reply.has_room(0)) context.keys.refuse(kReplyTooLong);
  if (failed || context.keys.refused()) {
    context.session.database = database;
    context.session.protocol = protocol;
  }
  return irreversible;
}

// A key that was there when it was watched and has expired since has changed too, and so has a hash
// with a field that has.
bool watched_expired(CommandContext& context) {
  const Watches& watches = context.session.watches;
  for (size_t i = 0; i < watches.size(); ++i) {
    if (std::ranges::binary_search(watches.expired_before, i)) continue;
    const auto& [database, key] = watches.key(i);
    const storage::Entry* entry = context.node.keyspace().find(database, key);
    if (entry != nullptr && context.keys.expiry().anything_due(*entry)) return true;
  }
  return false;
}

// Whether a watched key has changed is a read. Nil shows a record, which has to be committed first.
// And if no key has changed here, a newer leader may know better.
void depend_on_watches(CommandContext& context) {
  context.keys.basis().reads = true;
  const storage::Lsn change = context.session.watches.set()->first_change();
  context.keys.depend_on(std::min(change, context.node.log().last().lsn));
}

// EXEC
void exec(CommandContext& context) {
  Session& session = context.session;
  if (!session.multi.open) {
    context.reply.error("ERR EXEC without MULTI");
    return;
  }
  const bool broken = session.multi.broken;
  const bool touched = session.watches.touched() || watched_expired(context);
  if (!broken && !session.watches.empty()) depend_on_watches(context);
  const std::vector<QueuedCommand> queued = std::move(session.multi.queued);
  end_turn_to_watch(context.node, session, queued);
  session.watches.lost_last = touched;
  context.node.transactions().discard(session);
  context.node.cluster_interface().forwarded().unwatch(session);
  if (broken) {
    context.reply.error("EXECABORT Transaction discarded because of previous errors.");
    return;
  }
  if (answer_real_sentinel(context, queued, answer_sentinel_of_source)) return;
  std::optional<IdentifiedRequest> request;
  if (!identify_transaction(context, queued, request)) return;
  // Check for a retry before WATCH: the first attempt itself may have changed the watched key.
  if (request.has_value() && request->answer_retry()) return;
  bool irreversible = false;
  const auto run = [&] {
    run_or_roll_back(context, [&] { irreversible = run_queued(context, queued); });
  };
  if (touched) {
    context.reply.null_array();
  } else if (session.settings.rolls_back &&
             std::any_of(queued.begin(), queued.end(), [](const QueuedCommand& each) {
               return changes_subscriptions(*each.command);
             })) {
    context.keys.refuse("ERR subscriptions cannot be rolled back");
  } else if (session.settings.rolls_back &&
             std::any_of(queued.begin(), queued.end(), [](const QueuedCommand& each) {
               return each.command->flags & command_flag::kSetsUsers;
             })) {
    context.keys.refuse("ERR changes of users cannot be rolled back");  // they close connections
  } else if (bytes_to_store(queued) > context.keys.room_in_record()) {
    // Saves making up to a record's worth of changes only to take them back.
    context.keys.refuse(kRecordTooLong);
  } else if (request.has_value()) {
    request->execute(run);
  } else {
    run();
  }
  if (irreversible && (context.keys.refused() || session.output.unsealed().starts_with('-')))
    session.close_when_sent();
}

// WATCH key [key ...]
// Like a read, it waits for the last changes of its keys. The client may read them next at any
// node, and EXEC would overwrite a change that it was not shown there.
void watch(CommandContext& context) {
  if (context.session.multi.open) {
    context.reply.error("ERR WATCH inside MULTI is not allowed");
    return;
  }
  const storage::Lsn& dependency = context.keys.basis().dependency;
  Watches& watches = context.session.watches;
  WatchSet& set = context.node.transactions().begin_watch(context.session);
  const size_t first = set.size();
  const int database = context.session.database;
  base::LongLoop loop;
  for (std::string_view key : context.arguments.subspan(1)) {
    loop.step();
    const storage::Lsn before = dependency;
    // An expired key is deleted first, so that its deletion does not count as a change later.
    const bool stays_expired = context.node.loaded() &&
                               context.keys.lookup_whole(key, Lookup::kPeek) == nullptr &&
                               context.node.keyspace().find(database, key) != nullptr;
    const size_t index = set.size();
    set.add({database, std::string(key)});
    if (set.size() == index) continue;
    if (stays_expired) watches.expired_before.push_back(index);
    if (dependency > std::max(before, watches.turn.change)) watches.turn.key = index;
  }
  begin_turn_to_watch(context.node, context.session, dependency);
  const RecordLog& log = context.node.log();
  const storage::Lsn since =
      log.record_open() ? log.next().lsn : std::max(dependency, log.commit().lsn);
  set.set_start(first, set.size(), since, /*may_be_cut=*/true);
  context.node.gates().output_grew(context.session, bytes_of_listed_names(set.size() - first, 0));
  context.keys.basis().reads = context.node.loaded();
  if (!context.session.proxy.watch_returns_lsn) return context.reply.ok();
  context.reply.integer(static_cast<int64_t>(since.value()));
}

// UNWATCH
void unwatch(CommandContext& context) {
  end_turn_to_watch(context.node, context.session, {});
  context.node.transactions().unwatch(context.session);
  context.node.cluster_interface().forwarded().unwatch(context.session);
  context.reply.ok();
}

using namespace command_flag;

constexpr Command kTransactionTable[] = {
    {"multi", 1, Kind::kConnection | kAnyTime | kFast | kAllowBusy | kRunsInMulti | kRunsAhead,
     kNoKeys, multi, "transactions", "1.2.0", "", "Begin a transaction: commands are queued"},
    {"exec", 1, Kind::kTransaction | kAnyTime | kSkipSlowlog | kRunsInMulti | kExec, kNoKeys, exec,
     "transactions", "1.2.0", "", "Run the queued commands as one"},
    {"discard", 1, Kind::kConnection | kAnyTime | kFast | kAllowBusy | kRunsInMulti | kRunsAhead,
     kNoKeys, discard, "transactions", "2.0.0", "", "Drop the queued commands"},
    {"watch", -2,
     Kind::kWatch | kAnyTime | kFast | kAllowBusy | kRunsInMulti | kWatches | kWholeHash,
     keys_at(1, -1, 1, "RO"), watch, "transactions", "2.2.0", "key*",
     "Make EXEC fail if one of these keys changes first"},
    {"unwatch", 1, Kind::kConnection | kAnyTime | kFast | kAllowBusy | kRunsAhead | kNoEffect,
     kNoKeys, unwatch, "transactions", "2.2.0", "", "Undo every WATCH of this connection"},
    {"once", -2, kWrite | kMayReplicate | kNoScript | kMovableKeys | kGivesRequestId, kNoKeys,
     once_command, "transactions", "7.0.0", "id request{command argument?*}?",
     "Give a command or transaction an id: a retry gets the first reply"},
};

}  // namespace

std::span<const Command> transaction_commands() { return kTransactionTable; }

}  // namespace kvorum::server
