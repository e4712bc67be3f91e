#include "server/cluster/forwarding/forwarded_command.h"

#include <algorithm>
#include <span>
#include <utility>

#include "base/long_work.h"
#include "base/text.h"
#include "server/engine/access/password.h"
#include "server/engine/dispatch/request_ids.h"
#include "server/engine/dispatch/users_to_load.h"
#include "server/engine/node.h"
#include "server/engine/replies/tracking.h"
#include "server/engine/search/shard_parts.h"
#include "server/engine/session/transactions.h"
#include "server/engine/usable_databases.h"
#include "storage/keyspace/hash_slot.h"

namespace kvorum::server {

namespace {

using namespace command_flag;
using Repeat = ForwardedCommand::Repeat;

// MEMBER ADD, FT.CURSOR, or CONFIG SET in a transaction that could not be split.
bool acts_outside_log(const Command& command) {
  if (command.flags & (kOfMembers | kRaisesVersion)) return (command.flags & kWrite) != 0;
  return !(command.flags & (kWrite | kExec | kWatches)) &&
         ((command.flags & (kAdmin | kOfCursor)) || belongs_to_own_node(command));
}

// `inner`: the command without ONCE.
Repeat repeat_of(const Session& session, const Command& command, const Command& inner) {
  const auto acts = [](const QueuedCommand& each) { return acts_outside_log(*each.command); };
  if (acts_outside_log(command) || (inner.flags & kSendsKeys) ||
      std::any_of(session.multi.queued.begin(), session.multi.queued.end(), acts)) {
    return Repeat::kNever;
  }
  // A function that only reads here may have been replaced at the leader by one that writes.
  const bool may_write = has_flag(session, command, kWrite | kScriptByName);
  if (!publishes(session, command)) return may_write ? Repeat::kIfUnlogged : Repeat::kHarmless;
  if (writes(session, command)) return Repeat::kIfUnlogged;
  // The leader treats a script beside a PUBLISH as a write (row_choice.h).
  return has_flag(session, command, kScript) ? Repeat::kNever : Repeat::kByMessageId;
}

void take_settings(Node& node, const Session& session, ForwardedCommand& forwarded) {
  forwarded.settings = {
      static_cast<uint16_t>(session.database),
      session.protocol,
      session.settings.write_quorum.value_or(node.cluster_status().write_quorum).setting(),
      session.settings.rolls_back,
      session.multi.open,
      session.settings.write_quorum.has_value()};
  forwarded.taken_us = node.clock().monotonic_us();
}

void find_timeout(const Invocation& inner, resp::Arguments arguments, ForwardedCommand& forwarded) {
  const TimeoutForm form = timeout_form(inner.command, inner.arguments);
  if (form == TimeoutForm::kNone) return;
  forwarded.more().timeout = form;
  forwarded.more().timeout_index =
      arguments.size() - inner.arguments.size() + timeout_index(form, inner.arguments);
  forwarded.begin_wait(forwarded.taken_us);
}

// XREAD BLOCK with `$`, which stands for the stream's end when the command begins.
bool reads_from_end(const Command& command, resp::Arguments arguments) {
  if (command.keys.streams_from == 0 || (command.flags & kWrite)) return false;
  const StreamArguments found = find_stream_arguments(arguments);
  const resp::Arguments ids = arguments.last(found.keys);
  return found.timeout != 0 && std::find(ids.begin(), ids.end(), "$") != ids.end();
}

// The passwords of ACL SETUSER travel as hashes, which mean the same to the leader.
template <class Arguments>
void append_command(const Command& command, const Arguments& arguments, std::string& words) {
  if (!(command.flags & kSetsUsers) || command.name != "acl|setuser")
    return peer::append_words(arguments, words);
  constexpr size_t kFirstRule = 3;
  std::vector<std::string> hashed(arguments.begin(), arguments.end());
  for (std::string& rule : std::span(hashed).subspan(kFirstRule)) {
    if (!rule.starts_with('>') && !rule.starts_with('<')) continue;
    const std::string hash = hex_of_password(hash_password(std::string_view(rule).substr(1)));
    rule = base::concat(rule[0] == '>' ? "#" : "!", hash);
  }
  peer::append_words(hashed, words);
}

void take_transaction(Node& node, Session& session, ForwardedCommand& forwarded) {
  ForwardedCommand::Extras& extras = forwarded.more();
  extras.queued.reserve(session.multi.queued.size());
  base::LongLoop loop;
  for (QueuedCommand& queued : session.multi.queued) {
    extras.queued.push_back(queued.command);
    if (const auto database =
            database_selected_by(*queued.command, queued.arguments, usable_databases(node.tasks())))
      extras.selects = database;
    append_command(*queued.command, std::exchange(queued.arguments, {}), forwarded.words);
    loop.step();
  }
  if (std::exchange(session.forwarding.watches, false) || !session.watches.empty()) {
    forwarded.watch = ForwardedCommand::Watch::kEnds;
    extras.watches.set = session.watches.set();
  }
  node.transactions().discard(session);
}

// This node notes the changes of the keys from now on. The leader's answer tells which ones count.
void take_watch(Node& node, Session& session, resp::Arguments keys, ForwardedCommand& forwarded) {
  WatchSet& set = node.transactions().begin_watch(session);
  base::LongLoop loop;
  for (const std::string_view key : keys) {
    set.add({session.database, std::string(key)});
    loop.step_over(key.size());
  }
  forwarded.watch = ForwardedCommand::Watch::kBegins;
  forwarded.more().watches = session.watches.newest();
  session.forwarding.watches = true;
}

}  // namespace

void fill_from_command(ForwardedCommand& forwarded, Node& node, Session& session,
                       const Command& command, resp::Arguments arguments, bool again) {
  take_settings(node, session, forwarded);
  forwarded.command = &command;
  forwarded.silent = session.must_drop_reply();
  if (node.tracking().anyone()) {
    auto tracked = node.tracking().command_forwarded(session, command, arguments, again);
    if (tracked != nullptr) forwarded.more().tracked = std::move(tracked);
  }
  if (session.multi.open && may_split(session)) forwarded.more().kept = split_transaction(session);
  const Invocation inner = without_request_id(node.commands(), session, {command, arguments});
  forwarded.repeat = repeat_of(session, command, inner.command);
  forwarded.runs_scripts = has_flag(session, inner.command, kScript);
  forwarded.changes_search_settings = changes_search_settings(command);
  forwarded.sets_options = has_flag(session, command, kSetsOptions);
  forwarded.sets_users = has_flag(session, command, kSetsUsers);
  if (command.flags & kLoadsUsers) forwarded.more().attachment = attachment_of_load(node, session);
  if (session.multi.open) {
    take_transaction(node, session, forwarded);
    forwarded.extras->exec_word = arguments[0];
    return;
  }
  append_command(command, arguments, forwarded.words);
  if (inner.command.flags & (kBlocking | kWaitsForFollowers)) {
    find_timeout(inner, arguments, forwarded);
    forwarded.needs_last_ids = reads_from_end(command, arguments);
  }
  if (command.flags & kWatches) take_watch(node, session, arguments.subspan(1), forwarded);
}

void fill_from_wait(ForwardedCommand& forwarded, Node& node, Session& session, Blocked wait,
                    bool silent) {
  take_settings(node, session, forwarded);
  const std::vector<std::string_view> arguments(wait.elsewhere.begin(), wait.elsewhere.end());
  peer::append_words(arguments, forwarded.words);
  forwarded.silent = silent;
  forwarded.keeps_its_place = true;
  ForwardedCommand::Extras& extras = forwarded.more();
  if (const Command* command = wait.command) {
    if (command->flags & kWrite) forwarded.repeat = Repeat::kIfUnlogged;
    forwarded.runs_scripts = (command->flags & kScript) != 0;
    find_timeout(without_request_id(node.commands(), session, {*command, arguments}), arguments,
                 forwarded);
    extras.tracked =
        node.tracking().command_forwarded(session, *command, arguments, /*again=*/true);
  } else {  // WAIT
    extras.timeout = TimeoutForm::kMilliseconds;
    extras.timeout_index = arguments.size() - 1;
  }
  extras.before_forwarding = std::move(wait.before_forwarding);
  extras.wait_confirmed = wait.number != 0 && !wait.read_gate.has_value();
  extras.waits_since_us = wait.since_us;
  forwarded.taken_us = extras.came_us = wait.came_us;
}

void fill_as_unwatch(ForwardedCommand& forwarded, Node& node, const Session& session) {
  static constexpr std::string_view kUnwatchWords[] = {"unwatch"};
  take_settings(node, session, forwarded);
  forwarded.settings.transaction = false;
  peer::append_words(kUnwatchWords, forwarded.words);
  forwarded.watch = ForwardedCommand::Watch::kEnds;
  forwarded.silent = true;
}

void fill_as_renewal(ForwardedCommand& forwarded, Node& node, const Session& session,
                     const std::shared_ptr<WatchSet>& set, size_t begin) {
  const int database = set->key(begin).first;
  std::vector<std::string_view> words = {"watch"};
  size_t end = begin;
  const auto slot_of = [&](size_t number) {
    return node.appears_as_redis_cluster() ? storage::hash_slot(set->key(number).second) : 0;
  };
  for (; end < set->size() && set->key(end).first == database && slot_of(end) == slot_of(begin);
       ++end)
    words.push_back(set->key(end).second);
  take_settings(node, session, forwarded);
  forwarded.settings.transaction = false;
  forwarded.settings.database = static_cast<uint16_t>(database);
  peer::append_words(words, forwarded.words);
  forwarded.watch = ForwardedCommand::Watch::kRenews;
  forwarded.more().watches = {set, begin, end};
  forwarded.silent = true;
}

bool ForwardedCommand::exec_has_run() const {
  return answer.starts_with('*') && !answer.starts_with("*-1");
}

peer::PackedCommand ForwardedCommand::packed(bool oldest) const {
  peer::PackedCommand sent;
  sent.settings = settings;
  sent.keeps_database = inherits_database;
  // A reply about the node is not recorded: CONFIG GET in a transaction may show a password. So may
  // the error of ACL SETUSER.
  sent.records_reply = repeat != Repeat::kNever && !is_publish() && !sets_users;
  const bool has_waited = oldest && keeps_its_place && waits();
  sent.counted = command == nullptr || has_waited;
  // With this the next leader restores the order in which the waiters of all nodes came.
  if (has_waited && waits_for_key())
    sent.waited_us = static_cast<uint64_t>(sent_us - extras->came_us);
  sent.serial = message_id.serial;
  sent.after_lost_write = after_lost_write;
  sent.watch_returns_lsn = watch == Watch::kBegins;
  sent.returns_last_ids = needs_last_ids;
  sent.reports_keys = tracked() != nullptr && tracked()->runs_scripts;
  if (extras != nullptr) sent.attachment = extras->attachment;
  sent.words = words;
  return sent;
}

// --- Commands that wait.

void ForwardedCommand::begin_wait(int64_t now_us) {
  if (waits()) extras->came_us = extras->waits_since_us = now_us;
}

void ForwardedCommand::shorten_wait(int64_t now_us) {
  if (!waits()) return;
  const int64_t passed_ms = (now_us - extras->waits_since_us) / 1000;
  if (passed_ms <= 0) return;
  const std::string timeout = peer::unpack_words(words).front()[extras->timeout_index];
  long double left = 0;
  if (!parse_long_double(timeout, left) || left <= 0) return;
  if (extras->timeout == TimeoutForm::kMilliseconds ||
      extras->timeout == TimeoutForm::kBlockOption) {
    int64_t left_ms = 0;
    if (!parse_integer(timeout, left_ms)) return;  // the leader answers with the error
    set_timeout(std::to_string(std::max<int64_t>(1, left_ms - passed_ms)));
  } else {
    set_timeout(
        text_for_people(std::max(0.001L, left - static_cast<long double>(passed_ms) / 1000)));
  }
  extras->waits_since_us = now_us;
}

void ForwardedCommand::set_timeout(std::string_view text) {
  peer::Words commands = peer::unpack_words(words);
  commands.front()[extras->timeout_index] = text;
  words = peer::pack_words(commands);
}

void ForwardedCommand::take_last_ids(std::string_view ids) {
  peer::Words commands = peer::unpack_words(words);
  const std::vector<std::string_view> told = base::split(ids, " ");
  auto argument = commands.front().rbegin();
  for (auto id = told.rbegin(); id != told.rend() && argument != commands.front().rend();
       ++id, ++argument) {
    if (*argument == "$") *argument = *id;
  }
  words = peer::pack_words(commands);
  needs_last_ids = false;
}

bool ForwardedCommand::prepare_arguments() {
  if (extras == nullptr || !extras->before_forwarding) return true;
  peer::Words commands = peer::unpack_words(words);
  if (!extras->before_forwarding(commands.front())) return false;
  extras->before_forwarding = nullptr;
  words = peer::pack_words(commands);
  return true;
}

}  // namespace kvorum::server
