// Commands as data: one table row each, read by dispatch, COMMAND, documentation and tests.
// Rows are constant; handlers run on the loop.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "resp/parser.h"
#include "resp/reply_writer.h"

namespace kvorum::server {

class KeyAccess;
class Node;
class Session;
struct Command;

// What a handler works with, for one execution of one command.
struct CommandContext {
  Node& node;
  KeyAccess& keys;  // to read and change the node's keyspace
  Session& session;
  const Command& command;
  resp::Arguments arguments;  // [0] is the command's name; for a subcommand too
  resp::ReplyWriter reply;
};

using Handler = void (*)(CommandContext&);

// Decides where a command takes its place in the log's order: docs/internals/ordering.md.
enum class CommandKind : uint8_t {
  kNone,  // a container, which never runs
  kWrite,
  kRead,
  kScript,
  kTransaction,
  kWatch,
  kWait,
  kMessage,
  kSubscription,
  kCount,
  kTime,
  kFence,
  kSetting,
  kCopy,
  kConnection,
  kNode,
  kFixed,
};

// Redis' names (COMMAND INFO shows them in Redis' order).
namespace command_flag {
inline constexpr uint64_t kWrite = 1ul << 0;
inline constexpr uint64_t kReadOnly = 1ul << 1;
inline constexpr uint64_t kDenyOom = 1ul << 2;
inline constexpr uint64_t kAdmin = 1ul << 3;
inline constexpr uint64_t kPubSub = 1ul << 4;
inline constexpr uint64_t kNoScript = 1ul << 5;
inline constexpr uint64_t kBlocking = 1ul << 6;
inline constexpr uint64_t kLoading = 1ul << 7;  // allowed while loading
inline constexpr uint64_t kStale = 1ul << 8;
inline constexpr uint64_t kSkipMonitor = 1ul << 9;
inline constexpr uint64_t kSkipSlowlog = 1ul << 10;
inline constexpr uint64_t kFast = 1ul << 11;
inline constexpr uint64_t kNoAuth = 1ul << 12;  // allowed before AUTH
inline constexpr uint64_t kMayReplicate = 1ul << 13;
inline constexpr uint64_t kNoMulti = 1ul << 14;
inline constexpr uint64_t kMovableKeys = 1ul << 15;
inline constexpr uint64_t kAllowBusy = 1ul << 16;
inline constexpr uint64_t kNoAsyncLoading = 1ul << 17;
inline constexpr uint64_t kNoMandatoryKeys = 1ul << 18;
inline constexpr uint64_t kAnyTime = kNoScript | kLoading | kStale;

// kvorum's own flags. Where a command differs from its kind, prefer a flag to comparing names.
inline constexpr uint64_t kKeyspaceWide = 1ul << 20;       // shows data that it does not name
inline constexpr uint64_t kRunsInMulti = 1ul << 21;        // MULTI does not queue it
inline constexpr uint64_t kExec = 1ul << 22;               // runs what MULTI has queued
inline constexpr uint64_t kWatches = 1ul << 23;            // EXEC depends on what it saw
inline constexpr uint64_t kSelects = 1ul << 24;            // later ones use another database
inline constexpr uint64_t kWhileSubscribed = 1ul << 25;    // for subscribed RESP2 clients too
inline constexpr uint64_t kShutsDown = 1ul << 26;          // SHUTDOWN
inline constexpr uint64_t kWaitsForFollowers = 1ul << 27;  // only a leader can answer it
inline constexpr uint64_t kOfMembers = 1ul << 28;          // lists or changes the members
inline constexpr uint64_t kRaisesVersion = 1ul << 29;      // raises the cluster's version
inline constexpr uint64_t kFromPeers = 1ul << 30;          // what nodes tell each other
inline constexpr uint64_t kAtOldFormat = 1ul << 31;        // runs before an old format is raised
inline constexpr uint64_t kAsConfigSet = 1ul << 32;        // FT.CONFIG SET
inline constexpr uint64_t kScript = 1ul << 33;             // runs a script or a function
inline constexpr uint64_t kScriptBySha = 1ul << 34;        // names it by its SHA-1
inline constexpr uint64_t kScriptByName = 1ul << 35;       // it is a function
inline constexpr uint64_t kOfScripts = 1ul << 36;          // bypasses PAUSE WRITE, follower-writes
inline constexpr uint64_t kFlushesScripts = 1ul << 37;     // empties every node's cache
inline constexpr uint64_t kGivesRequestId = 1ul << 38;     // ONCE
inline constexpr uint64_t kRunsAhead = 1ul << 39;  // need not wait for forwarded commands before it
inline constexpr uint64_t kNoEffect = 1ul << 40;   // any node may answer it, any number of times
inline constexpr uint64_t kSetsOptions = 1ul << 41;    // CONFIG SET (shared_options.h)
inline constexpr uint64_t kShowsOptions = 1ul << 42;   // its reply has values of options
inline constexpr uint64_t kWholeHash = 1ul << 43;      // calls KeyAccess::lookup_whole
inline constexpr uint64_t kRandomKey = 1ul << 44;      // draws keys until one has not expired
inline constexpr uint64_t kSetsUsers = 1ul << 45;      // changes the cluster's users
inline constexpr uint64_t kShowsUsers = 1ul << 46;     // a follower catches up first; SYNC too
inline constexpr uint64_t kLoadsUsers = 1ul << 47;     // ACL LOAD (users_to_load.h)
inline constexpr uint64_t kOfRegions = 1ul << 48;      // REGION
inline constexpr uint64_t kSharable = 1ul << 49;       // may write a shared database
inline constexpr uint64_t kMeetsAnyKey = 1ul << 50;    // shows keys that it does not name
inline constexpr uint64_t kCopiesAllData = 1ul << 51;  // to a file, a replica or a consumer
inline constexpr uint64_t kSendsKeys = 1ul << 52;      // to another server
inline constexpr uint64_t kOtherDatabase = 1ul << 53;  // may name a database to write
inline constexpr uint64_t kTracksKeys = 1ul << 54;     // CLIENT TRACKING
inline constexpr uint64_t kReadsIndex = 1ul << 55;     // needs the whole search index of argument 1
inline constexpr uint64_t kCountsIndex = 1ul << 56;    // needs only the number of its keys
inline constexpr uint64_t kOpensCursor = 1ul << 57;    // with the word WITHCURSOR
inline constexpr uint64_t kOfCursor = 1ul << 58;       // argument 3 is a cursor's number
inline constexpr uint64_t kUsesIndex = kReadsIndex | kCountsIndex;
inline constexpr int kKindShift = 59;  // the bits from here on hold a stated kind
using Kind = CommandKind;
}  // namespace command_flag

// A row states its kind before its flags: `Kind::kNode | kAdmin`.
constexpr uint64_t operator|(CommandKind kind, uint64_t flags) {
  return static_cast<uint64_t>(kind) << command_flag::kKindShift | flags;
}
// Scripts, writes and reads need not state it.
constexpr CommandKind kind_in(uint64_t flags) {
  using namespace command_flag;
  if (const uint64_t stated = flags >> kKindShift) return static_cast<Kind>(stated);
  if (flags & kScript) return Kind::kScript;
  if (flags & kWrite) return Kind::kWrite;
  return flags & kReadOnly ? Kind::kRead : Kind::kNone;
}

// Which arguments are keys, and what happens to them.
struct KeyRange {
  int first = 0, last = 0, step = 0;  // first 0: none. last < 0 counts from the end
  // Redis' words for it, as COMMAND INFO shows them: "RW access update". "RO access;OW update" is
  // for the first key and for all others. "?OW update": for keys that stand behind an option.
  // "STORE@6 OW update": for the key behind the word STORE, from argument 6 on.
  std::string_view access = {};
  // The argument that says how many keys come behind it ("numkeys"); 0: none. They come after the
  // others, and the last access is theirs.
  int counted_by = 0;
  // Not 0: the keys are the first half of what follows STREAMS, which is this argument or a later
  // one.
  int streams_from = 0;
  int counted_step = 1;  // from one counted key to the next
};
inline constexpr KeyRange kNoKeys = {};
constexpr KeyRange one_key(std::string_view access) { return {1, 1, 1, access}; }
constexpr KeyRange keys_at(int first, int last, int step, std::string_view access) {
  return {first, last, step, access};
}
constexpr KeyRange counted_keys(int counted_by, std::string_view access, int step = 1) {
  return {0, 0, 0, access, counted_by, 0, step};
}
constexpr KeyRange stream_keys(int from, std::string_view access) {
  return {0, 0, 0, access, 0, from};
}
// As ZUNIONSTORE has them: destination numkeys key [key ...]
constexpr KeyRange key_and_counted_keys(std::string_view access) { return {1, 1, 1, access, 2}; }

// To add a command: a handler, declared in commands/<group>/handlers.h, a row in its table.cc, and
// a line in docs/reference/commands.md.
struct Command {
  std::string_view name = {};  // lower case; a subcommand's row has "client|list"
  int arity = 0;               // the name counts; negative: at least
  uint64_t flags = 0;
  KeyRange keys = {};
  Handler handler = nullptr;        // null: a container whose subcommands have them
  std::string_view group = {};      // "string", "generic", …
  std::string_view since = {};      // the version of Redis that brought it; 7.0.0 for kvorum's own
  std::string_view arguments = {};  // compact syntax, see command_docs.h
  std::string_view summary =
      {};  // a short line for COMMAND DOCS, HELP and docs/reference/commands.md
  // Redis' command tips, as COMMAND INFO shows them. Clients of a Redis Cluster decide by them
  // where to send a command.
  std::string_view tips = {};
  // ACL categories in place of the group's, "keyspace dangerous". Those that follow from the flags
  // are added.
  std::string_view own_categories = {};
  std::span<const Command> subcommands = {};
  CommandKind kind = kind_in(flags);
};

// The row of a command that does nothing without a subcommand.
constexpr Command container(std::string_view name, std::string_view group, std::string_view since,
                            std::string_view summary, std::span<const Command> subcommands) {
  return {name, -2, 0, kNoKeys, nullptr, group, since, "", summary, "", "", subcommands};
}

// The table of each folder in commands/, joined by command_table.cc.
std::span<const Command> string_commands();
std::span<const Command> hash_commands();
std::span<const Command> set_commands();
std::span<const Command> list_commands();
std::span<const Command> sorted_set_commands();
std::span<const Command> geo_commands();
std::span<const Command> stream_commands();
std::span<const Command> bitmap_commands();
std::span<const Command> hyperloglog_commands();
std::span<const Command> json_commands();
std::span<const Command> bloom_commands();
std::span<const Command> search_commands();
std::span<const Command> suggestion_commands();
std::span<const Command> generic_commands();
std::span<const Command> transaction_commands();
std::span<const Command> connection_commands();
std::span<const Command> pubsub_commands();
std::span<const Command> scripting_commands();
std::span<const Command> access_commands();
std::span<const Command> server_commands();
std::span<const Command> sentinel_commands();
std::span<const Command> region_commands();
std::span<const Command> shard_commands();
std::span<const Command> migration_commands();

// Case-insensitive; null if unknown.
const Command* find_command(std::string_view name);
const Command* find_subcommand(const Command& container, std::string_view name);
// Every command in the table, sorted by name.
std::span<const Command* const> all_commands();

}  // namespace kvorum::server
