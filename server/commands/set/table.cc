// The rows of the commands on sets; command.h says what each column is.
#include "server/commands/set/handlers.h"
#include "server/engine/command/command.h"

namespace kvorum::server {
namespace {

using namespace command_flag;

constexpr std::string_view kAnyOrder = "nondeterministic_output_order";

constexpr Command kSetTable[] = {
    {"sadd", -3, kWrite | kDenyOom | kFast | kSharable, one_key("RW insert"), sadd_command, "set",
     "1.0.0", "key member*", "Add members; the new ones are counted"},
    {"scard", 2, kReadOnly | kFast, one_key("RO"), scard_command, "set", "1.0.0", "key",
     "The number of members"},
    {"sdiff", -2, kReadOnly, keys_at(1, -1, 1, "RO access"), sdiff_command, "set", "1.0.0", "key*",
     "The members of the first set that are in none of the others", kAnyOrder},
    {"sdiffcard", -3, kReadOnly | kMovableKeys, counted_keys(1, "RO access"), sdiffcard_command,
     "set", "8.10.0", "numkeys<integer> key* limit<integer>=LIMIT?",
     "How many members are only in the first set, counted up to a limit"},
    {"sdiffstore", -3, kWrite | kDenyOom | kSharable, keys_at(1, -1, 1, "OW update;RO access"),
     sdiffstore_command, "set", "1.0.0", "destination<key> key*", "Store what SDIFF returns"},
    {"sinter", -2, kReadOnly, keys_at(1, -1, 1, "RO access"), sinter_command, "set", "1.0.0",
     "key*", "The members that are in all of the sets", kAnyOrder},
    {"sintercard", -3, kReadOnly | kMovableKeys, counted_keys(1, "RO access"), sintercard_command,
     "set", "7.0.0", "numkeys<integer> key* limit<integer>=LIMIT?",
     "How many members are in all of the sets, counted up to a limit"},
    {"sinterstore", -3, kWrite | kDenyOom | kSharable, keys_at(1, -1, 1, "RW update;RO access"),
     sinterstore_command, "set", "1.0.0", "destination<key> key*", "Store what SINTER returns"},
    {"sismember", 3, kReadOnly | kFast, one_key("RO"), sismember_command, "set", "1.0.0",
     "key member", "Whether a value is a member"},
    {"smembers", 2, kReadOnly, one_key("RO access"), smembers_command, "set", "1.0.0", "key",
     "All members", kAnyOrder},
    {"smismember", -3, kReadOnly | kFast, one_key("RO access"), smismember_command, "set", "6.2.0",
     "key member*", "Which of several values are members"},
    {"smove", 4, kWrite | kFast | kSharable, keys_at(1, 2, 1, "RW access delete;RW insert"),
     smove_command, "set", "1.0.0", "source<key> destination<key> member",
     "Move a member into another set"},
    {"spop", -2, kWrite | kFast | kSharable, one_key("RW access delete"), spop_command, "set",
     "1.0.0", "key count<integer>?", "Remove random members, and return them",
     "nondeterministic_output"},
    {"srandmember", -2, kReadOnly, one_key("RO access"), srandmember_command, "set", "1.0.0",
     "key count<integer>?", "Random members", "nondeterministic_output"},
    {"srem", -3, kWrite | kFast | kSharable, one_key("RW delete"), srem_command, "set", "1.0.0",
     "key member*", "Remove members; the set goes with the last one"},
    {"sscan", -3, kReadOnly, one_key("RO access"), sscan_command, "set", "2.8.0",
     "key cursor<integer> pattern<pattern>=MATCH? count<integer>=COUNT?",
     "Go through the members, some at a time", "nondeterministic_output"},
    {"sunion", -2, kReadOnly, keys_at(1, -1, 1, "RO access"), sunion_command, "set", "1.0.0",
     "key*", "The members of all the sets", kAnyOrder},
    {"sunioncard", -3, kReadOnly | kMovableKeys, counted_keys(1, "RO access"), sunioncard_command,
     "set", "8.10.0", "numkeys<integer> key* APPROX? limit<integer>=LIMIT?",
     "How many members are in any of the sets, counted up to a limit"},
    {"sunionstore", -3, kWrite | kDenyOom | kSharable, keys_at(1, -1, 1, "OW update;RO access"),
     sunionstore_command, "set", "1.0.0", "destination<key> key*", "Store what SUNION returns"},
};

}  // namespace

std::span<const Command> set_commands() { return kSetTable; }

}  // namespace kvorum::server
