// The rows of the commands on keys and databases; command.h says what each column is.
#include "server/cluster/commands/handlers.h"
#include "server/commands/command_help.h"
#include "server/commands/generic/handlers.h"
#include "server/engine/command/command.h"

namespace kvorum::server {
namespace {

using namespace command_flag;

constexpr Command kObjectCommands[] = {
    {"object|encoding", 3, kReadOnly, keys_at(2, 2, 1, "RO"), object_encoding_command, "generic",
     "2.2.3", "key", "How Redis would keep the value in memory", "nondeterministic_output"},
    {"object|freq", 3, kReadOnly, keys_at(2, 2, 1, "RO"), object_freq_command, "generic", "4.0.0",
     "key", "How often the key is used, with an LFU policy", "nondeterministic_output"},
    help_row("object|help", "generic", "6.2.0"),
    {"object|idletime", 3, kReadOnly, keys_at(2, 2, 1, "RO"), object_idletime_command, "generic",
     "2.2.3", "key", "Seconds since the key was last used", "nondeterministic_output"},
    {"object|refcount", 3, kReadOnly, keys_at(2, 2, 1, "RO"), object_refcount_command, "generic",
     "2.2.3", "key", "How many references Redis would count", "nondeterministic_output"},
    {"object|version", 3, kReadOnly, keys_at(2, 2, 1, "RO"), object_version_command, "generic",
     "7.0.0", "key", "The stamp of the last change: hybrid logical clock and node"},
};

constexpr Command kGenericTable[] = {
    {"copy", -3, kWrite | kOtherDatabase | kDenyOom | kSharable,
     keys_at(1, 2, 1, "RO access;OW update"), copy_command, "generic", "6.2.0",
     "source<key> destination<key> destination-db<integer>=DB? REPLACE?",
     "Duplicate a value under another key"},
    {"del", -2, kWrite | kSharable, keys_at(1, -1, 1, "RM delete"), del_command, "generic", "1.0.0",
     "key*", "Remove keys", "request_policy:multi_shard response_policy:agg_sum"},
    {"dump", 2, kReadOnly | kWholeHash, one_key("RO access"), dump_command, "generic", "2.6.0",
     "key", "The value as bytes for RESTORE", "nondeterministic_output"},
    {"exists", -2, kReadOnly | kFast, keys_at(1, -1, 1, "RO"), exists_command, "generic", "1.0.0",
     "key*", "How many of the keys exist", "request_policy:multi_shard response_policy:agg_sum"},
    {"expire", -3, kWrite | kFast | kSharable, one_key("RW update"), expire_command, "generic",
     "1.0.0", "key seconds<integer> condition(NX|XX|GT|LT)?",
     "Let a key expire after some seconds"},
    {"expireat", -3, kWrite | kFast | kSharable, one_key("RW update"), expireat_command, "generic",
     "1.2.0", "key unix-time-seconds<unix-time> condition(NX|XX|GT|LT)?",
     "Let a key expire at a Unix time in seconds"},
    {"expiretime", 2, kReadOnly | kFast, one_key("RO access"), expiretime_command, "generic",
     "7.0.0", "key", "When the key expires, as a Unix time in seconds"},
    {"keys", 2, kReadOnly | kKeyspaceWide | kMeetsAnyKey, kNoKeys, keys_command, "generic", "1.0.0",
     "pattern<pattern>", "All keys that match a pattern",
     "request_policy:all_shards nondeterministic_output_order", "keyspace dangerous"},
    {"move", 3, kWrite | kOtherDatabase | kFast | kSharable, one_key("RW access update"),
     move_command, "generic", "1.0.0", "key db<integer>", "Put a key into another database"},
    container("object", "generic", "2.2.3", "What the server knows about a value", kObjectCommands),
    {"persist", 2, kWrite | kFast | kSharable, one_key("RW update"), persist_command, "generic",
     "2.2.0", "key", "Let a key live until it is removed"},
    {"pexpire", -3, kWrite | kFast | kSharable, one_key("RW update"), pexpire_command, "generic",
     "2.6.0", "key milliseconds<integer> condition(NX|XX|GT|LT)?",
     "Let a key expire after some milliseconds"},
    {"pexpireat", -3, kWrite | kFast | kSharable, one_key("RW update"), pexpireat_command,
     "generic", "2.6.0", "key unix-time-milliseconds<unix-time> condition(NX|XX|GT|LT)?",
     "Let a key expire at a Unix time in milliseconds"},
    {"pexpiretime", 2, kReadOnly | kFast, one_key("RO access"), pexpiretime_command, "generic",
     "7.0.0", "key", "When the key expires, as a Unix time in milliseconds"},
    {"pttl", 2, kReadOnly | kFast, one_key("RO access"), pttl_command, "generic", "2.6.0", "key",
     "Milliseconds until the key expires", "nondeterministic_output"},
    {"randomkey", 1, kReadOnly | kKeyspaceWide | kMeetsAnyKey | kRandomKey, kNoKeys,
     randomkey_command, "generic", "1.0.0", "", "A key picked by chance",
     "request_policy:all_shards response_policy:special nondeterministic_output"},
    {"rename", 3, kWrite | kSharable, keys_at(1, 2, 1, "RW access delete;OW update"),
     rename_command, "generic", "1.0.0", "key newkey<key>",
     "Give a key another name, replacing what has it"},
    {"renamenx", 3, kWrite | kFast | kSharable, keys_at(1, 2, 1, "RW access delete;OW insert"),
     renamenx_command, "generic", "1.0.0", "key newkey<key>",
     "Give a key another name that is free"},
    {"restore", -4, kWrite | kDenyOom | kSharable, one_key("OW update"), restore_command, "generic",
     "2.6.0",
     "key ttl<integer> serialized-value REPLACE? ABSTTL? seconds<integer>=IDLETIME? "
     "frequency<integer>=FREQ?",
     "Create a key from what DUMP returned", "", "keyspace dangerous"},
    {"restore-asking", -4, kWrite | kDenyOom | kSharable, one_key("OW update"), restore_command,
     "server", "3.0.0",
     "key ttl<integer> serialized-value REPLACE? ABSTTL? seconds<integer>=IDLETIME? "
     "frequency<integer>=FREQ?",
     "RESTORE, as MIGRATE of a Redis Cluster sends it", "", "keyspace dangerous"},
    {"scan", -2, kReadOnly | kKeyspaceWide | kMeetsAnyKey, kNoKeys, scan_command, "generic",
     "2.8.0", "cursor<integer> pattern<pattern>=MATCH? count<integer>=COUNT? type<string>=TYPE?",
     "Walk through the keys, some at a time",
     "nondeterministic_output request_policy:special response_policy:special"},
    {"sort", -2, kWrite | kDenyOom | kMovableKeys | kSharable,
     one_key("RO access;?RO access;?OW update"), sort_command, "generic", "1.0.0",
     "key pattern<pattern>=BY? offset_count{offset<integer> count<integer>}=LIMIT? "
     "pattern<pattern>=GET?+ order(ASC|DESC)? sorting=ALPHA? destination<key>=STORE?",
     "The elements of a list, a set or a sorted set in another order", "",
     "set sortedset list dangerous"},
    {"sort_ro", -2, kReadOnly | kMovableKeys | kKeyspaceWide | kMeetsAnyKey,
     one_key("RO access;?RO access"), sort_ro_command, "generic", "7.0.0",
     "key pattern<pattern>=BY? offset_count{offset<integer> count<integer>}=LIMIT? "
     "pattern<pattern>=GET?+ order(ASC|DESC)? sorting=ALPHA?",
     "SORT without STORE, for any node", "", "set sortedset list dangerous"},
    {"touch", -2, kReadOnly | kFast, keys_at(1, -1, 1, "RO"), touch_command, "generic", "3.2.1",
     "key*", "Mark keys as used, and count them",
     "request_policy:multi_shard response_policy:agg_sum"},
    {"ttl", 2, kReadOnly | kFast, one_key("RO access"), ttl_command, "generic", "1.0.0", "key",
     "Seconds until the key expires", "nondeterministic_output"},
    {"type", 2, kReadOnly | kFast, one_key("RO"), type_command, "generic", "1.0.0", "key",
     "What kind of value a key has"},
    {"unlink", -2, kWrite | kFast | kSharable, keys_at(1, -1, 1, "RM delete"), del_command,
     "generic", "4.0.0", "key*", "Another name of DEL",
     "request_policy:multi_shard response_policy:agg_sum"},
    {"wait", 3, Kind::kWait | kBlocking | kWaitsForFollowers, kNoKeys, wait_command, "generic",
     "3.0.0", "numreplicas<integer> timeout<integer>",
     "Wait until enough followers have this connection's writes",
     "request_policy:all_shards response_policy:agg_min", "connection"},
    {"waitaof", 4, Kind::kWait | kBlocking | kWaitsForFollowers, kNoKeys, waitaof_command,
     "generic", "7.2.0", "numlocal<integer> numreplicas<integer> timeout<integer>",
     "Wait until this connection's writes are on disk, here and on followers",
     "request_policy:all_shards response_policy:agg_min", "connection"},
    // On databases.
    {"dbsize", 1, kReadOnly | kFast | kKeyspaceWide, kNoKeys, dbsize_command, "server", "1.0.0", "",
     "How many keys the database has", "request_policy:all_shards response_policy:agg_sum",
     "keyspace"},
    {"flushall", -1, kWrite | kSharable, kNoKeys, flushall_command, "server", "1.0.0",
     "async(ASYNC|SYNC)?", "Empty every database",
     "request_policy:all_shards response_policy:all_succeeded", "keyspace dangerous"},
    {"flushdb", -1, kWrite | kSharable, kNoKeys, flushdb_command, "server", "1.0.0",
     "async(ASYNC|SYNC)?", "Empty the selected database",
     "request_policy:all_shards response_policy:all_succeeded", "keyspace dangerous"},
    {"select", 2, Kind::kConnection | kLoading | kStale | kFast | kSelects | kRunsAhead, kNoKeys,
     select_command, "connection", "1.0.0", "index<integer>", "Switch to another database"},
    {"swapdb", 3, kWrite | kOtherDatabase | kFast, kNoKeys, swapdb_command, "server", "4.0.0",
     "index1<integer> index2<integer>", "Exchange the contents of two databases", "",
     "keyspace dangerous"},
};

}  // namespace

std::span<const Command> generic_commands() { return kGenericTable; }

}  // namespace kvorum::server
