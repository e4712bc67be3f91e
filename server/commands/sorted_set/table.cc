// The rows of the commands on sorted sets; command.h says what each column is.
#include "server/commands/sorted_set/handlers.h"
#include "server/engine/command/command.h"

namespace kvorum::server {
namespace {

using namespace command_flag;

constexpr Command kSortedSetTable[] = {
    {"bzmpop", -5, kWrite | kBlocking | kMovableKeys | kSharable,
     counted_keys(2, "RW access delete"), bzmpop_command, "sorted-set", "7.0.0",
     "timeout<double> numkeys<integer> key* where(MIN|MAX) count<integer>=COUNT?",
     "ZMPOP that waits until there is something to take"},
    {"bzpopmax", -3, kWrite | kBlocking | kFast | kSharable, keys_at(1, -2, 1, "RW access delete"),
     bzpopmax_command, "sorted-set", "5.0.0", "key* timeout<double>",
     "ZPOPMAX that waits until there is something to take"},
    {"bzpopmin", -3, kWrite | kBlocking | kFast | kSharable, keys_at(1, -2, 1, "RW access delete"),
     bzpopmin_command, "sorted-set", "5.0.0", "key* timeout<double>",
     "ZPOPMIN that waits until there is something to take"},
    {"zadd", -4, kWrite | kDenyOom | kFast | kSharable, one_key("RW update"), zadd_command,
     "sorted-set", "1.2.0",
     "key condition(NX|XX)? comparison(GT|LT)? change=CH? increment=INCR? "
     "score_member{score<double> member}*",
     "Add members, or change their scores"},
    {"zcard", 2, kReadOnly | kFast, one_key("RO"), zcard_command, "sorted-set", "1.2.0", "key",
     "The number of members"},
    {"zcount", 4, kReadOnly | kFast, one_key("RO access"), zcount_command, "sorted-set", "2.0.0",
     "key min<double> max<double>", "How many members have a score in a range"},
    {"zdiff", -3, kReadOnly | kMovableKeys, counted_keys(1, "RO access"), zdiff_command,
     "sorted-set", "6.2.0", "numkeys<integer> key* WITHSCORES?",
     "The members of the first sorted set that no other has"},
    {"zdiffstore", -4, kWrite | kDenyOom | kMovableKeys | kSharable,
     key_and_counted_keys("OW update;RO access"), zdiffstore_command, "sorted-set", "6.2.0",
     "destination<key> numkeys<integer> key*", "Write the difference of sorted sets into a key"},
    {"zincrby", 4, kWrite | kDenyOom | kFast | kSharable, one_key("RW access update"),
     zincrby_command, "sorted-set", "1.2.0", "key increment<integer> member",
     "Add to the score of a member"},
    {"zinter", -3, kReadOnly | kMovableKeys, counted_keys(1, "RO access"), zinter_command,
     "sorted-set", "6.2.0",
     "numkeys<integer> key* weight<integer>=WEIGHTS?* "
     "aggregate(SUM|MIN|MAX|COUNT)=AGGREGATE? WITHSCORES?",
     "The members that all sorted sets have"},
    {"zintercard", -3, kReadOnly | kMovableKeys, counted_keys(1, "RO access"), zintercard_command,
     "sorted-set", "7.0.0", "numkeys<integer> key* limit<integer>=LIMIT?",
     "How many members all sorted sets have"},
    {"zinterstore", -4, kWrite | kDenyOom | kMovableKeys | kSharable,
     key_and_counted_keys("OW update;RO access"), zinterstore_command, "sorted-set", "2.0.0",
     "destination<key> numkeys<integer> key* weight<integer>=WEIGHTS?* "
     "aggregate(SUM|MIN|MAX|COUNT)=AGGREGATE?",
     "Write the intersection of sorted sets into a key"},
    {"zlexcount", 4, kReadOnly | kFast, one_key("RO access"), zlexcount_command, "sorted-set",
     "2.8.9", "key min max", "How many members have a name in a range; all have one score"},
    {"zmpop", -4, kWrite | kMovableKeys | kSharable, counted_keys(1, "RW access delete"),
     zmpop_command, "sorted-set", "7.0.0",
     "numkeys<integer> key* where(MIN|MAX) count<integer>=COUNT?",
     "Take the lowest or highest members of the first key that has any"},
    {"zmscore", -3, kReadOnly | kFast, one_key("RO access"), zmscore_command, "sorted-set", "6.2.0",
     "key member*", "The scores of several members"},
    {"zpopmax", -2, kWrite | kFast | kSharable, one_key("RW access delete"), zpopmax_command,
     "sorted-set", "5.0.0", "key count<integer>?", "Take the members with the highest scores"},
    {"zpopmin", -2, kWrite | kFast | kSharable, one_key("RW access delete"), zpopmin_command,
     "sorted-set", "5.0.0", "key count<integer>?", "Take the members with the lowest scores"},
    {"zrandmember", -2, kReadOnly, one_key("RO access"), zrandmember_command, "sorted-set", "6.2.0",
     "key options{count<integer> WITHSCORES?}?", "Random members", "nondeterministic_output"},
    {"zrange", -4, kReadOnly, one_key("RO access"), zrange_command, "sorted-set", "1.2.0",
     "key start stop sortby(BYSCORE|BYLEX)? REV? offset_count{offset<integer> "
     "count<integer>}=LIMIT? WITHSCORES?",
     "Members in a range of ranks, scores or names"},
    {"zrangebylex", -4, kReadOnly, one_key("RO access"), zrangebylex_command, "sorted-set", "2.8.9",
     "key min max offset_count{offset<integer> count<integer>}=LIMIT?",
     "Members with a name in a range; all have one score"},
    {"zrangebyscore", -4, kReadOnly, one_key("RO access"), zrangebyscore_command, "sorted-set",
     "1.0.5",
     "key min<double> max<double> WITHSCORES? offset_count{offset<integer> "
     "count<integer>}=LIMIT?",
     "Members with a score in a range"},
    {"zrangestore", -5, kWrite | kDenyOom | kSharable, keys_at(1, 2, 1, "OW update;RO access"),
     zrangestore_command, "sorted-set", "6.2.0",
     "dst<key> src<key> min max sortby(BYSCORE|BYLEX)? REV? "
     "offset_count{offset<integer> count<integer>}=LIMIT?",
     "Write what ZRANGE finds into a key"},
    {"zrank", -3, kReadOnly | kFast, one_key("RO access"), zrank_command, "sorted-set", "2.0.0",
     "key member WITHSCORE?", "How many members come before this one"},
    {"zrem", -3, kWrite | kFast | kSharable, one_key("RW delete"), zrem_command, "sorted-set",
     "1.2.0", "key member*", "Remove members; the sorted set goes with the last one"},
    {"zremrangebylex", 4, kWrite | kSharable, one_key("RW delete"), zremrangebylex_command,
     "sorted-set", "2.8.9", "key min max",
     "Remove the members with a name in a range; all have one score"},
    {"zremrangebyrank", 4, kWrite | kSharable, one_key("RW delete"), zremrangebyrank_command,
     "sorted-set", "2.0.0", "key start<integer> stop<integer>",
     "Remove the members in a range of ranks"},
    {"zremrangebyscore", 4, kWrite | kSharable, one_key("RW delete"), zremrangebyscore_command,
     "sorted-set", "1.2.0", "key min<double> max<double>",
     "Remove the members with a score in a range"},
    {"zrevrange", -4, kReadOnly, one_key("RO access"), zrevrange_command, "sorted-set", "1.2.0",
     "key start<integer> stop<integer> WITHSCORES?",
     "Members in a range of ranks, the highest first"},
    {"zrevrangebylex", -4, kReadOnly, one_key("RO access"), zrevrangebylex_command, "sorted-set",
     "2.8.9", "key max min offset_count{offset<integer> count<integer>}=LIMIT?",
     "As ZRANGEBYLEX, the last name first"},
    {"zrevrangebyscore", -4, kReadOnly, one_key("RO access"), zrevrangebyscore_command,
     "sorted-set", "2.2.0",
     "key max<double> min<double> WITHSCORES? offset_count{offset<integer> "
     "count<integer>}=LIMIT?",
     "As ZRANGEBYSCORE, the highest score first"},
    {"zrevrank", -3, kReadOnly | kFast, one_key("RO access"), zrevrank_command, "sorted-set",
     "2.0.0", "key member WITHSCORE?", "How many members come after this one"},
    {"zscan", -3, kReadOnly, one_key("RO access"), zscan_command, "sorted-set", "2.8.0",
     "key cursor<integer> pattern<pattern>=MATCH? count<integer>=COUNT? NOSCORES?",
     "Go through the members, some at a time", "nondeterministic_output"},
    {"zscore", 3, kReadOnly | kFast, one_key("RO access"), zscore_command, "sorted-set", "1.2.0",
     "key member", "The score of a member"},
    {"zunion", -3, kReadOnly | kMovableKeys, counted_keys(1, "RO access"), zunion_command,
     "sorted-set", "6.2.0",
     "numkeys<integer> key* weight<integer>=WEIGHTS?* "
     "aggregate(SUM|MIN|MAX|COUNT)=AGGREGATE? WITHSCORES?",
     "The members that any of the sorted sets has"},
    {"zunionstore", -4, kWrite | kDenyOom | kMovableKeys | kSharable,
     key_and_counted_keys("OW update;RO access"), zunionstore_command, "sorted-set", "2.0.0",
     "destination<key> numkeys<integer> key* weight<integer>=WEIGHTS?* "
     "aggregate(SUM|MIN|MAX|COUNT)=AGGREGATE?",
     "Write the union of sorted sets into a key"},
};

}  // namespace

std::span<const Command> sorted_set_commands() { return kSortedSetTable; }

}  // namespace kvorum::server
