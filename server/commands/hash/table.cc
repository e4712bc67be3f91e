// The rows of the hash commands; command.h says what each column is.
#include "server/commands/hash/handlers.h"
#include "server/engine/command/command.h"

namespace kvorum::server {
namespace {

using namespace command_flag;

constexpr Command kHashTable[] = {
    {"hdel", -3, kWrite | kFast | kSharable, one_key("RW delete"), hdel_command, "hash", "2.0.0",
     "key field*", "Remove fields; the hash goes with the last one"},
    {"hexists", 3, kReadOnly | kFast, one_key("RO"), hexists_command, "hash", "2.0.0", "key field",
     "Whether a field is there"},
    {"hexpire", -6, kWrite | kFast, one_key("RW update"), hexpire_command, "hash", "7.4.0",
     "key seconds<integer> condition(NX|XX|GT|LT)? "
     "fields{numfields<integer> field*}=FIELDS",
     "Let fields expire after so many seconds"},
    {"hexpireat", -6, kWrite | kFast, one_key("RW update"), hexpireat_command, "hash", "7.4.0",
     "key unix-time-seconds<unix-time> condition(NX|XX|GT|LT)? "
     "fields{numfields<integer> field*}=FIELDS",
     "Let fields expire at a Unix time in seconds"},
    {"hexpiretime", -5, kReadOnly | kFast, one_key("RO access"), hexpiretime_command, "hash",
     "7.4.0", "key fields{numfields<integer> field*}=FIELDS",
     "When fields expire, in Unix seconds"},
    {"hget", 3, kReadOnly | kFast, one_key("RO access"), hget_command, "hash", "2.0.0", "key field",
     "The value of a field"},
    {"hgetall", 2, kReadOnly | kWholeHash, one_key("RO access"), hgetall_command, "hash", "2.0.0",
     "key", "All fields with their values", "nondeterministic_output_order"},
    {"hgetdel", -5, kWrite | kFast | kSharable, one_key("RW access delete"), hgetdel_command,
     "hash", "8.0.0", "key fields{numfields<integer> field*}=FIELDS",
     "Read fields and remove them"},
    {"hgetex", -5, kWrite | kFast | kSharable, one_key("RW access update"), hgetex_command, "hash",
     "8.0.0",
     "key expiration(seconds<integer>=EX|milliseconds<integer>=PX|"
     "unix-time-seconds<unix-time>=EXAT|unix-time-milliseconds<unix-time>=PXAT|PERSIST)? "
     "fields{numfields<integer> field*}=FIELDS",
     "Read fields and change when they expire"},
    {"hincrby", 4, kWrite | kDenyOom | kFast | kSharable, one_key("RW access update"),
     hincrby_command, "hash", "2.0.0", "key field increment<integer>", "Add to an integer field"},
    {"hincrbyfloat", 4, kWrite | kDenyOom | kFast, one_key("RW access update"),
     hincrbyfloat_command, "hash", "2.6.0", "key field increment<double>",
     "Add to a floating-point field"},
    {"hkeys", 2, kReadOnly | kWholeHash, one_key("RO access"), hkeys_command, "hash", "2.0.0",
     "key", "The names of all fields", "nondeterministic_output_order"},
    {"hlen", 2, kReadOnly | kWholeHash | kFast, one_key("RO"), hlen_command, "hash", "2.0.0", "key",
     "The number of fields"},
    {"hmget", -3, kReadOnly | kFast, one_key("RO access"), hmget_command, "hash", "2.0.0",
     "key field*", "The values of several fields"},
    {"hmset", -4, kWrite | kDenyOom | kFast | kSharable, one_key("RW update"), hmset_command,
     "hash", "2.0.0", "key field_value{field value}*", "The old name of HSET, which answers OK"},
    {"hpersist", -5, kWrite | kFast | kSharable, one_key("RW update"), hpersist_command, "hash",
     "7.4.0", "key fields{numfields<integer> field*}=FIELDS", "Remove the expiry of fields"},
    {"hpexpire", -6, kWrite | kFast, one_key("RW update"), hpexpire_command, "hash", "7.4.0",
     "key milliseconds<integer> condition(NX|XX|GT|LT)? "
     "fields{numfields<integer> field*}=FIELDS",
     "Let fields expire after so many milliseconds"},
    {"hpexpireat", -6, kWrite | kFast, one_key("RW update"), hpexpireat_command, "hash", "7.4.0",
     "key unix-time-milliseconds<unix-time> condition(NX|XX|GT|LT)? "
     "fields{numfields<integer> field*}=FIELDS",
     "Let fields expire at a Unix time in milliseconds"},
    {"hpexpiretime", -5, kReadOnly | kFast, one_key("RO access"), hpexpiretime_command, "hash",
     "7.4.0", "key fields{numfields<integer> field*}=FIELDS",
     "When fields expire, in Unix milliseconds"},
    {"hpttl", -5, kReadOnly | kFast, one_key("RO access"), hpttl_command, "hash", "7.4.0",
     "key fields{numfields<integer> field*}=FIELDS", "Milliseconds until fields expire",
     "nondeterministic_output"},
    {"hrandfield", -2, kReadOnly | kWholeHash, one_key("RO access"), hrandfield_command, "hash",
     "6.2.0", "key options{count<integer> WITHVALUES?}?", "Random fields",
     "nondeterministic_output"},
    {"hscan", -3, kReadOnly | kWholeHash, one_key("RO access"), hscan_command, "hash", "2.8.0",
     "key cursor<integer> pattern<pattern>=MATCH? count<integer>=COUNT? NOVALUES?",
     "Go through the fields, some at a time", "nondeterministic_output"},
    {"hset", -4, kWrite | kDenyOom | kFast | kSharable, one_key("RW update"), hset_command, "hash",
     "2.0.0", "key field_value{field value}*", "Write fields; the new ones are counted"},
    {"hsetex", -6, kWrite | kDenyOom | kFast | kSharable, one_key("RW update"), hsetex_command,
     "hash", "8.0.0",
     "key key-condition(NX|XX)? fields-condition(FNX|FXX)? "
     "expiration(seconds<integer>=EX|milliseconds<integer>=PX|"
     "unix-time-seconds<unix-time>=EXAT|unix-time-milliseconds<unix-time>=PXAT|KEEPTTL)? "
     "fields{numfields<integer> data{field value}*}=FIELDS",
     "Write fields together with their expiry"},
    {"hsetnx", 4, kWrite | kDenyOom | kFast | kSharable, one_key("RW insert"), hsetnx_command,
     "hash", "2.0.0", "key field value", "Write a field if it is not there"},
    {"hstrlen", 3, kReadOnly | kFast, one_key("RO"), hstrlen_command, "hash", "3.2.0", "key field",
     "The length of a field's value in bytes"},
    {"httl", -5, kReadOnly | kFast, one_key("RO access"), httl_command, "hash", "7.4.0",
     "key fields{numfields<integer> field*}=FIELDS", "Seconds until fields expire",
     "nondeterministic_output"},
    {"hvals", 2, kReadOnly | kWholeHash, one_key("RO access"), hvals_command, "hash", "2.0.0",
     "key", "The values of all fields", "nondeterministic_output_order"},
};

}  // namespace

std::span<const Command> hash_commands() { return kHashTable; }

}  // namespace kvorum::server
