// Properties of commands that dispatch and the cluster have to know. Pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "base/text.h"
#include "server/engine/command/command.h"
#include "server/engine/command/numbers.h"
#include "server/engine/session/session.h"
#include "storage/keyspace/effect.h"

namespace kvorum::server {

// `count` includes the command's name.
inline bool arity_fits(const Command& command, size_t count) {
  return command.arity >= 0 ? count == static_cast<size_t>(command.arity)
                            : count >= static_cast<size_t>(-command.arity);
}
// EXEC, DISCARD and the others that MULTI does not queue.
bool runs_inside_multi(const Command& command);
// True if any command that MULTI has queued has the flag.
bool any_queued_has(const Session& session, uint64_t flag);
// True if the command has the flag. EXEC has the flags of the commands that it runs, too.
[[gnu::always_inline]] inline bool has_flag(const Session& session, const Command& command,
                                            uint64_t flag) {
  return (command.flags & flag) ||
         ((command.flags & command_flag::kExec) && any_queued_has(session, flag));
}
// True if it may change the keyspace; for EXEC, if one of its commands may.
inline bool writes(const Session& session, const Command& command) {
  return has_flag(session, command, command_flag::kWrite);
}
// True if it writes, but only options or users of the cluster. What holds back writes of data does
// not hold back these, or a limit that is reached could not be changed, nor a right withdrawn.
bool writes_only_options(const Session& session, const Command& command);
// These writes pass CLIENT PAUSE WRITE and follower-writes.
inline bool of_scripts_or_options(const Session& session, const Command& command) {
  return (command.flags & command_flag::kOfScripts) || writes_only_options(session, command);
}
// FAILOVER, REPLICAOF and SLAVEOF.
bool changes_roles(const Command& command);
// The commands that prepare or complete a change of roles: they pause, release or disconnect
// clients, or save the configuration.
bool accompanies_role_change(const Command& command);
// True if a transaction has commands of both kinds, so that it must not be done in part.
bool is_reconfiguration(std::span<const QueuedCommand> queued);
// MEMBER ADD, PROMOTE, REMOVE: they change no keys, and their replies wait for a majority.
bool changes_membership(const Command& command);
// Reads or changes keys, or waits for what was written.
bool speaks_of_keyspace(const Command& command);
// It reads or writes clients' data. Operators' commands do not count: they must work when keys are
// refused.
bool is_about_data(const Command& command);
// Also true for an EXEC with such a command.
bool is_about_data(const Session& session, const Command& command);
// Only a member of the cluster can answer it: it is about keys, members or messages.
bool needs_membership(const Command& command);
// True if the command is of this kind, or is an EXEC with such a command.
bool has_kind(const Session& session, const Command& command, CommandKind kind);
inline bool publishes(const Command& command) { return command.kind == CommandKind::kMessage; }
inline bool publishes(const Session& session, const Command& command) {
  return has_kind(session, command, CommandKind::kMessage);
}
// It shows no keys, but takes its place as a read does.
bool is_placed_like_read(const Session& session, const Command& command);
// SUBSCRIBE, UNSUBSCRIBE and their like, but not RESET.
inline bool changes_subscriptions(const Command& command) {
  return command.kind == CommandKind::kSubscription && (command.flags & command_flag::kPubSub);
}
inline bool adds_subscriptions(const Command& command) {
  return changes_subscriptions(command) && !command.name.ends_with("unsubscribe");
}
// WAIT, WAITAOF.
bool waits_for_followers(const Command& command);
// Where a command that waits says how long: 0, for ever.
enum class TimeoutForm : uint8_t {
  kNone,          // it does not wait
  kMilliseconds,  // its last argument
  kSeconds,       // its last argument, perhaps with a fraction
  kSecondsFirst,  // its first one
  kBlockOption,   // milliseconds after BLOCK
};
TimeoutForm timeout_form(const Command& command, resp::Arguments arguments);
// BLPOP, BLMOVE, XREADGROUP with BLOCK and their like.
inline bool is_blocking_pop(const Command& command, resp::Arguments arguments) {
  return (command.flags & command_flag::kWrite) &&
         timeout_form(command, arguments) != TimeoutForm::kNone;
}
// Where the arguments of XREAD and XREADGROUP are; 0: nowhere.
struct StreamArguments {
  size_t timeout = 0;
  size_t first_key = 0;
  size_t keys = 0;  // as many IDs follow them
};
template <class Arguments>
StreamArguments find_stream_arguments(const Arguments& arguments) {
  size_t timeout = 0;
  for (size_t at = 1; at + 1 < arguments.size();) {
    const auto is = [&](std::string_view word) {
      return base::equal_ignoring_case(arguments[at], word);
    };
    if (is("STREAMS")) return {timeout, at + 1, (arguments.size() - at - 1) / 2};
    if (is("BLOCK")) timeout = at + 1;
    at += is("GROUP") ? 3 : is("NOACK") ? 1 : 2;
  }
  return {};
}
// Which argument is the timeout; 0: none.
template <class Arguments>
size_t timeout_index(TimeoutForm form, const Arguments& arguments) {
  if (form == TimeoutForm::kNone) return 0;
  if (form == TimeoutForm::kBlockOption) return find_stream_arguments(arguments).timeout;
  return form == TimeoutForm::kSecondsFirst ? 1 : arguments.size() - 1;
}
// Names keys in its arguments.
bool has_keys(const Command& command);
// How many keys come behind the argument that counts them. 0 if there is no such argument, or what
// it says cannot be true.
template <class Arguments>
int count_keys(const KeyRange& keys, const Arguments& arguments) {
  const auto behind = static_cast<int>(arguments.size()) - keys.counted_by - 1;
  if (keys.counted_by == 0 || behind < 1) return 0;
  const std::string_view text = arguments[static_cast<size_t>(keys.counted_by)];
  const int count = base::parse_integer<int>(text).value_or(0);
  return count > 0 && count - 1 <= (behind - 1) / keys.counted_step ? count : 0;
}
// The database of a SELECT that will succeed.
template <class Arguments>
std::optional<int> database_selected_by(const Command& command, const Arguments& arguments,
                                        int64_t databases) {
  int64_t database = 0;
  const bool selects = (command.flags & command_flag::kSelects) &&
                       parse_integer(arguments[1], database) && database >= 0 &&
                       database < databases;
  return selects ? std::optional(static_cast<int>(database)) : std::nullopt;
}
// Its reply shows something about keys.
bool reads(const Command& command);

}  // namespace kvorum::server
