#include "server/migration/source/source_session.h"

#include <array>
#include <utility>
#include <vector>

#include "base/text.h"
#include "server/engine/arguments.h"
#include "server/engine/dispatch/command_record.h"
#include "server/engine/dispatch/replayed_command.h"
#include "server/engine/replies/monitor.h"
#include "server/engine/replies/reply_gates.h"
#include "server/engine/replies/waiting_sessions.h"
#include "server/engine/search/index_action.h"
#include "server/engine/session/key_waiters.h"
#include "server/engine/shown_text.h"
#include "server/engine/usable_databases.h"
#include "server/migration/source/index_commands.h"
#include "server/migration/source/search_obstacles.h"
#include "storage/keyspace/indexes_key.h"

namespace kvorum::server {

SourceSession::SourceSession(Node& node, const std::string& address, int database,
                             SkippedKeys& skipped)
    : node_(node), skipped_(skipped), session_(/*session_id=*/0, *this) {
  session_.connection.address = address;
  session_.database = database;
  session_.authenticated = true;
  session_.inside.transaction = true;    // so that no command waits
  static const CommandNames kNoRenames;  // the source's scripts know nothing of rename-command
  session_.proxy.command_names = &kNoRenames;
}

// It may wait for other nodes to confirm a message.
SourceSession::~SourceSession() { node_.gates().forget(session_); }

std::string SourceSession::run(resp::Arguments arguments) {
  std::vector<std::string_view> renamed;
  arguments = with_public_name(arguments, renamed);
  if (index_action_of(arguments) != IndexAction::kNone && SearchObstacles::can_be_stored(node_))
    return follow_index_command(node_, *this, arguments);
  if (is_word(arguments[0], "FLUSHALL") ||
      (is_word(arguments[0], "FLUSHDB") && database() == storage::kIndexedDatabase)) {
    SearchObstacles(node_).clear();  // it drops all indexes
  }
  // Redis up to 6.2 sends a script once, and then its SHA-1. By then another node may lead.
  if (arguments.size() > 1 && is_word(arguments[0], "EVAL")) {
    const std::array<std::string_view, 3> load = {"SCRIPT", "LOAD", arguments[1]};
    if (std::string error = run_one(load); !error.empty()) return error;
  }
  if (node_.options().values().source_skip_unsupported) {
    if (const auto key = key_skipped_by(node_.tasks(), database(), arguments)) return skip(*key);
  }
  return run_one(arguments);
}

// The value that is left out may have replaced one that kvorum has.
std::string SourceSession::skip(const SkippedKey& key) {
  skipped_.add(key);
  if (node_.keyspace().find(key.database, key.name) == nullptr) return {};
  const int selected = std::exchange(session_.database, key.database);
  const std::array<std::string_view, 2> remove = {"DEL", key.name};
  std::string error = run_one(remove);
  session_.database = selected;
  return error;
}

std::string SourceSession::run_one(resp::Arguments arguments, std::string* refusal) {
  static const auto kLongestRecord =
      static_cast<uint64_t>(OptionTable::find("max-record-bytes")->maximum);
  std::string error;
  const Command* const command = node_.commands().resolve(session_, arguments, error);
  if (command == nullptr || !may_be_replayed(*command)) {
    // The error of resolve() would show the arguments, which may be secret.
    error = "kvorum has no such command for data";
  } else if (error.empty()) {
    // The source has accepted it, whatever the limit for this cluster's clients is.
    KeyAccess& keys = node_.keys();
    keys.changes().set_max_record_bytes(kLongestRecord);
    node_.clock().set_replays(true);
    error = run_replayed(node_, session_, *command, arguments);
    node_.clock().set_replays(false);
    if (keys.refused()) {
      error = keys.take_back();
    } else if (refusal != nullptr) {
      *refusal = std::exchange(error, {});
    }
    keys.changes().set_max_record_bytes(node_.options().values().max_record_bytes);
  }
  if (error.empty()) return error;
  take_back();
  if (error.starts_with(kDatabaseOutOfRange)) {
    error = database_limit_text(node_.tasks());
  }
  constexpr size_t kLongestName = 64;
  return base::concat(shown_text(base::upper(arguments[0].substr(0, kLongestName))),
                      " cannot be taken: ", shown_text(error));
}

void SourceSession::take_back() {
  if (node_.log().record_open()) node_.log().abandon();
  node_.publications().discard();
}

void SourceSession::seal() {
  Publications& publications = node_.publications();
  const storage::Position record =
      seal_command_record(node_, session_, /*writing=*/true, /*pops=*/false);
  publications.publish(record, &session_);
  node_.monitors().send();
  if (node_.waits().key_waiters().any_filled()) node_.dispatch().blocked().serve();
}

}  // namespace kvorum::server
