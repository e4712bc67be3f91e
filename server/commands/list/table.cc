// The rows of the list commands; command.h says what each column is.
#include "server/commands/list/handlers.h"
#include "server/engine/command/command.h"

namespace kvorum::server {
namespace {

using namespace command_flag;

constexpr Command kListTable[] = {
    {"blmove", 6, kWrite | kDenyOom | kBlocking | kSharable,
     keys_at(1, 2, 1, "RW access delete;RW insert"), blmove_command, "list", "6.2.0",
     "source<key> destination<key> wherefrom(LEFT|RIGHT) whereto(LEFT|RIGHT) timeout<double>",
     "LMOVE that waits until there is something to take"},
    {"blmpop", -5, kWrite | kBlocking | kMovableKeys | kSharable,
     counted_keys(2, "RW access delete"), blmpop_command, "list", "7.0.0",
     "timeout<double> numkeys<integer> key* where(LEFT|RIGHT) count<integer>=COUNT?",
     "LMPOP that waits until there is something to take"},
    {"blpop", -3, kWrite | kBlocking | kSharable, keys_at(1, -2, 1, "RW access delete"),
     blpop_command, "list", "2.0.0", "key* timeout<double>",
     "LPOP that waits until there is something to take"},
    {"brpop", -3, kWrite | kBlocking | kSharable, keys_at(1, -2, 1, "RW access delete"),
     brpop_command, "list", "2.0.0", "key* timeout<double>",
     "RPOP that waits until there is something to take"},
    {"brpoplpush", 4, kWrite | kDenyOom | kBlocking | kSharable,
     keys_at(1, 2, 1, "RW access delete;RW insert"), brpoplpush_command, "list", "2.2.0",
     "source<key> destination<key> timeout<double>",
     "RPOPLPUSH that waits until there is something to take"},
    {"lindex", 3, kReadOnly, one_key("RO access"), lindex_command, "list", "1.0.0",
     "key index<integer>", "The element at an index"},
    {"linsert", 5, kWrite | kDenyOom, one_key("RW insert"), linsert_command, "list", "2.2.0",
     "key where(BEFORE|AFTER) pivot element", "Insert an element before or after another one"},
    {"llen", 2, kReadOnly | kFast, one_key("RO"), llen_command, "list", "1.0.0", "key",
     "The number of elements"},
    {"lmove", 5, kWrite | kDenyOom | kSharable, keys_at(1, 2, 1, "RW access delete;RW insert"),
     lmove_command, "list", "6.2.0",
     "source<key> destination<key> wherefrom(LEFT|RIGHT) whereto(LEFT|RIGHT)",
     "Take an element from one end of a list and push it to one end of another"},
    {"lmovem", -5, kWrite | kDenyOom | kSharable, keys_at(1, 2, 1, "RW access delete;RW insert"),
     lmovem_command, "list", "8.10.0",
     "source<key> destination<key> wherefrom(LEFT|RIGHT) whereto(LEFT|RIGHT) "
     "several{amount(count<integer>=COUNT|exactly<integer>=EXACTLY) order(OBO|BULK)}?",
     "LMOVE of several elements"},
    {"lmpop", -4, kWrite | kMovableKeys | kSharable, counted_keys(1, "RW access delete"),
     lmpop_command, "list", "7.0.0",
     "numkeys<integer> key* where(LEFT|RIGHT) count<integer>=COUNT?",
     "Take elements from the first of several lists that is there"},
    {"lpop", -2, kWrite | kFast | kSharable, one_key("RW access delete"), lpop_command, "list",
     "1.0.0", "key count<integer>?", "Take the first elements; the list goes with the last one"},
    {"lpos", -3, kReadOnly, one_key("RO access"), lpos_command, "list", "6.0.6",
     "key element rank<integer>=RANK? num-matches<integer>=COUNT? len<integer>=MAXLEN?",
     "The indexes of equal elements"},
    {"lpush", -3, kWrite | kDenyOom | kFast | kSharable, one_key("RW insert"), lpush_command,
     "list", "1.0.0", "key element*", "Put elements before the first one, one after the other"},
    {"lpushx", -3, kWrite | kDenyOom | kFast | kSharable, one_key("RW insert"), lpushx_command,
     "list", "2.2.0", "key element*", "LPUSH, if the list is there"},
    {"lrange", 4, kReadOnly, one_key("RO access"), lrange_command, "list", "1.0.0",
     "key start<integer> stop<integer>", "The elements from one index to another"},
    {"lrem", 4, kWrite | kSharable, one_key("RW delete"), lrem_command, "list", "1.0.0",
     "key count<integer> element", "Remove equal elements, all or some from either end"},
    {"lset", 4, kWrite | kDenyOom, one_key("RW update"), lset_command, "list", "1.0.0",
     "key index<integer> element", "Replace the element at an index"},
    {"ltrim", 4, kWrite | kSharable, one_key("RW delete"), ltrim_command, "list", "1.0.0",
     "key start<integer> stop<integer>", "Keep the elements from one index to another"},
    {"rpop", -2, kWrite | kFast | kSharable, one_key("RW access delete"), rpop_command, "list",
     "1.0.0", "key count<integer>?", "Remove and return the last elements"},
    {"rpoplpush", 3, kWrite | kDenyOom | kSharable, keys_at(1, 2, 1, "RW access delete;RW insert"),
     rpoplpush_command, "list", "1.2.0", "source<key> destination<key>",
     "The old name of LMOVE from the right to the left"},
    {"rpush", -3, kWrite | kDenyOom | kFast | kSharable, one_key("RW insert"), rpush_command,
     "list", "1.0.0", "key element*", "Append elements"},
    {"rpushx", -3, kWrite | kDenyOom | kFast | kSharable, one_key("RW insert"), rpushx_command,
     "list", "2.2.0", "key element*", "RPUSH, if the list is there"},
};

}  // namespace

std::span<const Command> list_commands() { return kListTable; }

}  // namespace kvorum::server
