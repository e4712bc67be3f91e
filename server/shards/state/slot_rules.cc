#include "server/shards/state/slot_rules.h"

#include <string_view>
#include <vector>

#include "base/long_work.h"
#include "server/engine/arguments.h"
#include "server/engine/command/key_places.h"
#include "server/engine/command/named_keys.h"
#include "storage/keyspace/hash_slot.h"

namespace kvorum::server {

namespace {

using namespace command_flag;

void add_key(std::string_view key, SlotOfCall& found) {
  if (found.refusal) return;
  const size_t slot = storage::hash_slot(key);
  if (found.slot.value_or(slot) != slot)
    found.refusal = {RefusalKind::kCrossSlot, "Keys in request don't hash to the same slot"};
  found.slot = slot;
}

// What is no number is left to the handler's error.
bool is_other_database(std::string_view text) {
  return base::parse_integer<int64_t>(text).value_or(0) != 0;
}

std::string_view refusal_of_databases(const Command& command, resp::Arguments arguments) {
  if (command.flags & kSelects)
    return is_other_database(arguments[1]) ? "ERR SELECT is not allowed in cluster mode" : "";
  if (command.flags & kSendsKeys) return "ERR MIGRATE is not allowed with several shards";
  if (!(command.flags & kOtherDatabase)) return {};
  if (command.name == "move") return "ERR MOVE is not allowed in cluster mode";
  if (command.name == "swapdb") return "ERR SWAPDB is not allowed in cluster mode";
  for (size_t i = 3; i + 1 < arguments.size(); ++i) {
    if (is_word(arguments[i], "DB") && is_other_database(arguments[i + 1]))
      return "ERR Copying to another database is not allowed in cluster mode";
  }
  return {};
}

// A pattern needs its whole tag before the asterisk. Without an asterisk it names no key.
void check_sort_patterns(resp::Arguments arguments, SlotOfCall& found) {
  for_each_sort_option(arguments, [&](std::string_view option, size_t at) {
    const size_t asterisk = arguments[at].find('*');
    if (option == "STORE" || asterisk == std::string_view::npos || found.refusal) return;
    const std::string_view fixed = arguments[at].substr(0, asterisk);
    if (!storage::hash_tag(fixed).empty() && storage::hash_slot(fixed) == found.slot) return;
    found.refusal.reason = base::concat("ERR ", option,
                                        " option of SORT denied in Cluster mode when keys formed "
                                        "by the pattern may be in different slots.");
  });
}

void add_command(const Command& command, resp::Arguments arguments, SlotOfCall& found) {
  found.refusal = other_refusal(refusal_of_databases(command, arguments));
  // key_specs() allocates, so it is asked only where a key may follow an option such as STORE.
  const bool has_key_options = (command.flags & kMovableKeys) && command.keys.first != 0;
  if (!has_key_options)
    return for_each_key(command, arguments, [&](std::string_view key) { add_key(key, found); });
  for (const KeySpec& spec : key_specs(command.keys)) {
    for_each_key_place(command.name, command.keys, spec, arguments, [&](size_t at) {
      add_key(arguments[at], found);
      return true;
    });
  }
  if (command.name.starts_with("sort")) check_sort_patterns(arguments, found);
}

void add_transaction(const Multi& multi, SlotOfCall& found) {
  std::vector<std::string_view> arguments;
  base::LongLoop loop;
  for (const QueuedCommand& each : multi.queued) {
    arguments.assign(each.arguments.begin(), each.arguments.end());
    add_command(*each.command, arguments, found);
    if (found.refusal) return;
    loop.step(arguments.size());
  }
}

}  // namespace

SlotOfCall slot_of_call(const CommandLookup& commands, const Session& session,
                        const Invocation& call) {
  SlotOfCall found;
  // It has chosen that database before there were several shards.
  if (session.database != 0 && is_about_data(session, call.command)) {
    found.refusal.reason = "ERR Shards have only database 0: send SELECT 0";
    return found;
  }
  bool has_request_id = false;
  if (!(call.command.flags & kExec)) {
    const Invocation inner = without_request_id(commands, session, call);
    has_request_id = &inner.command != &call.command;
    add_command(inner.command, inner.arguments, found);
  } else if (!session.multi.broken) {
    has_request_id = request_id_of(session.multi.queued).has_value();
    add_transaction(session.multi, found);
  }
  // A retry could go to another shard, which does not know the id.
  if (has_request_id && !found.slot.has_value() && !found.refusal)
    found.refusal.reason = "ERR With several shards, ONCE needs a command with a key";
  return found;
}

}  // namespace kvorum::server
