#include "server/engine/dispatch/replayed_command.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "base/text.h"
#include "server/engine/dispatch/call_accounting.h"
#include "server/engine/interfaces/script_interface.h"
#include "server/engine/node.h"
#include "storage/json/path.h"
#include "storage/keyspace/indexes_key.h"
#include "storage/keyspace/source_key.h"

namespace kvorum::server {

namespace {

// Valkey's modules have Redis's commands with other meanings: JSON.ARRTRIM key path 1 -1 empties
// the array there, and its filters set other bits.
bool means_the_same_in_valkey(const Command& command, resp::Arguments arguments) {
  constexpr std::array<std::string_view, 8> kSame = {
      "json.set",       "json.mset",   "json.del",       "json.forget",
      "json.numincrby", "json.toggle", "json.strappend", "json.arrappend"};
  if (std::ranges::count(kSame, command.name) == 0) return false;
  if (command.name == "json.strappend" && arguments.size() == 3) return true;  // at the root
  const size_t step = command.name == "json.mset" ? 3 : arguments.size();
  for (size_t path = 2; path < arguments.size(); path += step) {
    if (!json::is_plain_path(arguments[path])) return false;
  }
  return true;
}

// Redis alters and drops an index whichever database is selected. Valkey has indexes for each
// database, and sends FT.CREATE and FT.DROPINDEX.
bool ignores_selected_database(const Command& command) {
  return command.group == "search" && command.name != "ft.create" && command.name != "ft.dropindex";
}

}  // namespace

resp::Arguments with_public_name(resp::Arguments arguments, std::vector<std::string_view>& copy) {
  if (!base::equal_ignoring_case(arguments[0].substr(0, 4), "_FT.")) return arguments;
  std::vector<std::string_view> words(arguments.begin(), arguments.end());
  words[0].remove_prefix(1);
  copy = std::move(words);
  return copy;
}

bool may_be_replayed(const Command& command) {
  using namespace command_flag;
  constexpr std::array<std::string_view, 5> kOtherGroups = {"cluster", "connection", "pubsub",
                                                            "server", "transactions"};
  // Old scripts may call those that change nothing.
  constexpr std::array<std::string_view, 13> kAlso = {
      "dbsize",  "echo",           "exec",   "flushall", "flushdb", "multi", "ping",
      "publish", "restore-asking", "select", "spublish", "swapdb",  "time"};
  if ((command.flags & (kWaitsForFollowers | kAllowBusy)) == 0 &&
      std::ranges::find(kOtherGroups, command.group) == kOtherGroups.end()) {
    return true;
  }
  return std::ranges::find(kAlso, command.name) != kAlso.end();
}

bool replays_source(Node& node) {
  return node.clock().replays() && node.migration_status().follows_source();
}

uint64_t longest_string(Node& node) {
  if (!replays_source(node)) return node.options().values().max_bulk_bytes;
  static const auto kLongest = static_cast<uint64_t>(OptionTable::find("max-bulk-bytes")->maximum);
  return kLongest;
}

std::string_view run_replayed(Node& node, Session& session, const Command& command,
                              resp::Arguments arguments) {
  if ((command.group == "json" || command.group == "bloom") && replays_valkey(node) &&
      !means_the_same_in_valkey(command, arguments)) {
    return "in Valkey this command, or its path, has another meaning";
  }
  session.output.drop_unsealed();
  note_last_command(node.statistics(), session, command);
  if (command.group == "scripting") node.scripts().tick();
  if ((command.flags & command_flag::kScript) != 0) node.scripts().prepare(command, arguments[1]);
  KeyAccess& keys = node.keys();
  const int selected = session.database;
  const bool ignores_database = ignores_selected_database(command);
  if (ignores_database) session.database = storage::kIndexedDatabase;
  keys.command_begins(session);
  CommandContext context{node, keys, session, command, arguments, session.writer()};
  node.dispatch().call(context);
  keys.command_ended();
  if (ignores_database) session.database = selected;
  const std::string_view reply = session.output.unsealed();
  return reply.starts_with('-') ? reply.substr(1, reply.find('\r') - 1) : std::string_view();
}

bool replays_valkey(Node& node) {
  return node.clock().replays() &&
         storage::system_string(node.keyspace(), storage::kSourceServerKey).starts_with("Valkey");
}

bool replays_source_before(Node& node, int version) {
  return replays_source(node) &&
         is_server_before(storage::system_string(node.keyspace(), storage::kSourceServerKey),
                          version);
}

bool is_server_before(std::string_view server, int version) {
  constexpr int kOriginOfValkey = 70'204;
  constexpr std::string_view kRedis = "Redis ";
  if (!server.starts_with(kRedis)) return !server.empty() && kOriginOfValkey < version;
  const std::vector<std::string_view> parts = base::split(server.substr(kRedis.size()), ".");
  if (parts.size() != 3) return false;
  int found = 0;
  for (const std::string_view part : parts) {
    found = 100 * found + base::parse_integer<uint8_t>(part).value_or(0);
  }
  return found < version;
}

}  // namespace kvorum::server
