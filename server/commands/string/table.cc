// The rows of the string commands; command.h says what each column is.
#include "server/commands/string/handlers.h"
#include "server/engine/command/command.h"

namespace kvorum::server {
namespace {

using namespace command_flag;

constexpr Command kStringTable[] = {
    {"append", 3, kWrite | kDenyOom | kFast | kSharable, one_key("RW insert"), append_command,
     "string", "2.0.0", "key value", "Add bytes to the end of a value"},
    {"decr", 2, kWrite | kDenyOom | kFast | kSharable, one_key("RW access update"), decr_command,
     "string", "1.0.0", "key", "Subtract one from an integer"},
    {"decrby", 3, kWrite | kDenyOom | kFast | kSharable, one_key("RW access update"),
     decrby_command, "string", "1.0.0", "key decrement<integer>", "Subtract from an integer"},
    {"delex", -2, kWrite | kFast | kSharable, one_key("RW delete variable_flags"), delex_command,
     "string", "8.4.0",
     "key condition(ifeq-value<string>=IFEQ|ifne-value<string>=IFNE|"
     "ifdeq-digest<integer>=IFDEQ|ifdne-digest<integer>=IFDNE)?",
     "Remove a key, on a condition on its value if wanted"},
    {"delifeq", 3, kWrite | kFast | kSharable, one_key("RM delete"), delifeq_command, "string",
     "9.0.0", "key value", "Remove a key if it has this value"},
    {"digest", 2, kReadOnly | kFast, one_key("RO access"), digest_command, "string", "8.4.0", "key",
     "A hash of a value, for IFDEQ and IFDNE"},
    {"get", 2, kReadOnly | kFast, one_key("RO access"), get_command, "string", "1.0.0", "key",
     "The value of a key"},
    {"getdel", 2, kWrite | kFast | kSharable, one_key("RW access delete"), getdel_command, "string",
     "6.2.0", "key", "The value of a key, which is removed"},
    {"getex", -2, kWrite | kFast | kSharable, one_key("RW access update"), getex_command, "string",
     "6.2.0",
     "key "
     "expiration(seconds<integer>=EX|milliseconds<integer>=PX|unix-time-seconds<unix-time>=EXAT|"
     "unix-time-milliseconds<unix-time>=PXAT|PERSIST)?",
     "The value of a key, whose expiry changes"},
    {"getrange", 4, kReadOnly, one_key("RO access"), getrange_command, "string", "2.4.0",
     "key start<integer> end<integer>", "Part of a value, by first and last byte"},
    {"getset", 3, kWrite | kDenyOom | kFast | kSharable, one_key("RW access update"),
     getset_command, "string", "1.0.0", "key value", "Replace a value; the old one is returned"},
    {"incr", 2, kWrite | kDenyOom | kFast | kSharable, one_key("RW access update"), incr_command,
     "string", "1.0.0", "key", "Add one to an integer"},
    {"incrby", 3, kWrite | kDenyOom | kFast | kSharable, one_key("RW access update"),
     incrby_command, "string", "1.0.0", "key increment<integer>", "Add to an integer"},
    {"incrbyfloat", 3, kWrite | kDenyOom | kFast, one_key("RW access update"), incrbyfloat_command,
     "string", "2.6.0", "key increment<double>", "Add to a floating-point number"},
    {"increx", -2, kWrite | kDenyOom | kFast | kSharable, one_key("RW access update"),
     increx_command, "string", "8.8.0",
     "key increment(float<double>=BYFLOAT|integer<integer>=BYINT)? SATURATE? "
     "lowerbound<string>=LBOUND? upperbound<string>=UBOUND? "
     "expiration(seconds<integer>=EX|milliseconds<integer>=PX|unix-time-seconds<unix-time>=EXAT|"
     "unix-time-milliseconds<unix-time>=PXAT|PERSIST)? ENX?",
     "Add to a number within bounds, and change its expiry"},
    {"lcs", -3, kReadOnly, keys_at(1, 2, 1, "RO access"), lcs_command, "string", "7.0.0",
     "key1<key> key2<key> LEN? IDX? len<integer>=MINMATCHLEN? WITHMATCHLEN?",
     "The longest common subsequence of two values"},
    {"mget", -2, kReadOnly | kFast, keys_at(1, -1, 1, "RO access"), mget_command, "string", "1.0.0",
     "key*", "The values of several keys", "request_policy:multi_shard"},
    {"mset", -3, kWrite | kDenyOom | kSharable, keys_at(1, -1, 2, "OW update"), mset_command,
     "string", "1.0.1", "key_value{key value}*", "Write several keys at once",
     "request_policy:multi_shard response_policy:all_succeeded"},
    {"msetex", -4, kWrite | kDenyOom | kMovableKeys | kSharable, counted_keys(1, "OW update", 2),
     msetex_command, "string", "8.4.0",
     "numkeys<integer> data{key value}* condition(NX|XX)? "
     "expiration(seconds<integer>=EX|milliseconds<integer>=PX|unix-time-seconds<unix-time>=EXAT|"
     "unix-time-milliseconds<unix-time>=PXAT|KEEPTTL)?",
     "Write several keys at once, with one expiry",
     "request_policy:multi_shard response_policy:all_succeeded"},
    {"msetnx", -3, kWrite | kDenyOom | kSharable, keys_at(1, -1, 2, "OW insert"), msetnx_command,
     "string", "1.0.1", "key_value{key value}*", "Write several keys at once, if none is there"},
    {"psetex", 4, kWrite | kDenyOom | kSharable, one_key("OW update"), psetex_command, "string",
     "2.6.0", "key milliseconds<integer> value",
     "Write a value that expires after some milliseconds"},
    {"set", -3, kWrite | kDenyOom | kSharable, one_key("RW access update variable_flags"),
     set_command, "string", "1.0.0",
     "key value condition(NX|XX|ifeq-value<string>=IFEQ|ifne-value<string>=IFNE|"
     "ifdeq-digest<integer>=IFDEQ|ifdne-digest<integer>=IFDNE)? GET? "
     "expiration(seconds<integer>=EX|milliseconds<integer>=PX|unix-time-seconds<unix-time>=EXAT|"
     "unix-time-milliseconds<unix-time>=PXAT|KEEPTTL)?",
     "Write a value, on conditions and with an expiry if wanted"},
    {"setex", 4, kWrite | kDenyOom | kSharable, one_key("OW update"), setex_command, "string",
     "2.0.0", "key seconds<integer> value", "Write a value that expires after some seconds"},
    {"setnx", 3, kWrite | kDenyOom | kFast | kSharable, one_key("OW insert"), setnx_command,
     "string", "1.0.0", "key value", "Write a value if the key is free"},
    {"setrange", 4, kWrite | kDenyOom, one_key("RW update"), setrange_command, "string", "2.2.0",
     "key offset<integer> value", "Overwrite part of a value from an offset"},
    {"strlen", 2, kReadOnly | kFast, one_key("RO"), strlen_command, "string", "2.2.0", "key",
     "The length of a value in bytes"},
    {"substr", 4, kReadOnly, one_key("RO access"), getrange_command, "string", "1.0.0",
     "key start<integer> end<integer>", "The old name of GETRANGE"},
};

}  // namespace

std::span<const Command> string_commands() { return kStringTable; }

}  // namespace kvorum::server
