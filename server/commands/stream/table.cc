// The rows of the stream commands; command.h says what each column is.
#include "server/commands/command_help.h"
#include "server/commands/stream/handlers.h"
#include "server/engine/command/command.h"

namespace kvorum::server {
namespace {

using namespace command_flag;

constexpr Command kXgroupCommands[] = {
    {"xgroup|create", -5, kWrite | kDenyOom, keys_at(2, 2, 1, "RW insert"), xgroup_create_command,
     "stream", "5.0.0",
     "key groupname id(id|new_id='$') MKSTREAM? entries_read<integer>=ENTRIESREAD?",
     "Add a group that reads what comes after an ID"},
    {"xgroup|createconsumer", 5, kWrite | kDenyOom, keys_at(2, 2, 1, "RW insert"),
     xgroup_createconsumer_command, "stream", "6.2.0", "key groupname consumername",
     "Add a consumer before its first read"},
    {"xgroup|delconsumer", 5, kWrite, keys_at(2, 2, 1, "RW delete"), xgroup_delconsumer_command,
     "stream", "5.0.0", "key groupname consumername", "Drop a consumer and what is pending for it"},
    {"xgroup|destroy", 4, kWrite, keys_at(2, 2, 1, "RW delete"), xgroup_destroy_command, "stream",
     "5.0.0", "key groupname", "Drop a group with all its consumers"},
    help_row("xgroup|help", "stream", "5.0.0"),
    {"xgroup|setid", -5, kWrite, keys_at(2, 2, 1, "RW update"), xgroup_setid_command, "stream",
     "5.0.0", "key groupname id(id|new_id='$') entries_read<integer>=ENTRIESREAD?",
     "Let a group go on after another ID"},
};

constexpr Command kXinfoCommands[] = {
    {"xinfo|consumers", 4, kReadOnly, keys_at(2, 2, 1, "RO access"), xinfo_consumers_command,
     "stream", "5.0.0", "key groupname", "Who reads in a group, and how much is pending for each",
     "nondeterministic_output"},
    {"xinfo|groups", 3, kReadOnly, keys_at(2, 2, 1, "RO access"), xinfo_groups_command, "stream",
     "5.0.0", "key", "How far each group has got"},
    help_row("xinfo|help", "stream", "5.0.0"),
    {"xinfo|stream", -3, kReadOnly, keys_at(2, 2, 1, "RO access"), xinfo_stream_command, "stream",
     "5.0.0", "key full{count<integer>=COUNT?}=FULL?",
     "The counters and ends of a stream, or all its state"},
};

constexpr Command kStreamCommands[] = {
    {"xack", -4, kWrite | kFast, one_key("RW update"), xack_command, "stream", "5.0.0",
     "key group id*", "Say that entries are done and no longer pending"},
    {"xackdel", -6, kWrite | kFast, one_key("RW update delete"), xackdel_command, "stream", "8.2.0",
     "key group condition(KEEPREF|DELREF|ACKED)? ids{numids<integer> id*}=IDS",
     "Acknowledge entries and remove them"},
    {"xadd", -5, kWrite | kDenyOom | kFast, one_key("RW update"), xadd_command, "stream", "5.0.0",
     "key NOMKSTREAM? condition(KEEPREF|DELREF|ACKED)? idmp(pid<string>=IDMPAUTO|idmp{pid "
     "iid}=IDMP)? "
     "trim{strategy(MAXLEN|MINID) operator(equal='='|approximately='~')? threshold "
     "count<integer>=LIMIT?}? id-selector(auto-id='*'|id) data{field value}*",
     "Add an entry at the end, and perhaps trim", "nondeterministic_output"},
    {"xautoclaim", -6, kWrite | kFast, one_key("RW delete"), xautoclaim_command, "stream", "6.2.0",
     "key group consumer min-idle-time start count<integer>=COUNT? JUSTID?",
     "Find entries that have been pending for long, and take them over", "nondeterministic_output"},
    {"xcfgset", -2, kWrite | kFast, one_key("RW update"), xcfgset_command, "stream", "8.6.0",
     "key idmp-duration<integer>=IDMP-DURATION? idmp-maxsize<integer>=IDMP-MAXSIZE?",
     "Say for how long a repeated XADD is recognised"},
    {"xclaim", -6, kWrite | kFast, one_key("RW update"), xclaim_command, "stream", "5.0.0",
     "key group consumer min-idle-time id* ms<integer>=IDLE? "
     "unix-time-milliseconds<unix-time>=TIME? count<integer>=RETRYCOUNT? FORCE? JUSTID? "
     "id<string>=LASTID?",
     "Take over pending entries by ID", "nondeterministic_output"},
    {"xdel", -3, kWrite | kFast, one_key("RW delete"), xdel_command, "stream", "5.0.0", "key id*",
     "Remove entries by ID"},
    {"xdelex", -5, kWrite | kFast, one_key("RW delete"), xdelex_command, "stream", "8.2.0",
     "key condition(KEEPREF|DELREF|ACKED)? ids{numids<integer> id*}=IDS",
     "Remove entries by ID, with regard to the groups"},
    container("xgroup", "stream", "5.0.0", "Change the groups of a stream", kXgroupCommands),
    {"xidmprecord", 5, kWrite | kDenyOom | kFast, one_key("RW update"), xidmprecord_command,
     "stream", "8.6.2", "key pid iid stream-id", "Give an existing entry an idempotent ID"},
    container("xinfo", "stream", "5.0.0", "What the server knows about a stream", kXinfoCommands),
    {"xlen", 2, kReadOnly | kFast, one_key("RO"), xlen_command, "stream", "5.0.0", "key",
     "How many entries there are"},
    {"xnack", -7, kWrite | kFast, one_key("RW update"), xnack_command, "stream", "8.8.0",
     "key group mode(SILENT|FAIL|FATAL) ids{numids<integer> id*}=IDS count<integer>=RETRYCOUNT? "
     "FORCE?",
     "Release pending entries, so that other consumers can take them at once"},
    {"xpending", -3, kReadOnly, one_key("RO access"), xpending_command, "stream", "5.0.0",
     "key group filters{min-idle-time<integer>=IDLE? start end count<integer> consumer?}?",
     "What a group was given and has not acknowledged", "nondeterministic_output"},
    {"xrange", -4, kReadOnly, one_key("RO access"), xrange_command, "stream", "5.0.0",
     "key start end count<integer>=COUNT?", "The entries between two IDs"},
    {"xread", -4, kReadOnly | kBlocking | kMovableKeys, stream_keys(1, "RO access"), xread_command,
     "stream", "5.0.0",
     "count<integer>=COUNT? maxcount<integer>=MAXCOUNT? milliseconds<integer>=BLOCK? streams{key* "
     "id*}=STREAMS",
     "The entries after an ID; can wait for them"},
    {"xreadgroup", -7, kWrite | kBlocking | kMovableKeys, stream_keys(4, "RO access"),
     xreadgroup_command, "stream", "5.0.0",
     "group-block{group consumer}=GROUP count<integer>=COUNT? maxcount<integer>=MAXCOUNT? "
     "milliseconds<integer>=BLOCK? "
     "min-idle-time<integer>=CLAIM? NOACK? streams{key* id*}=STREAMS",
     "XREAD that gives each entry to one consumer of a group"},
    {"xrevrange", -4, kReadOnly, one_key("RO access"), xrevrange_command, "stream", "5.0.0",
     "key end start count<integer>=COUNT?", "XRANGE, the newest first"},
    {"xsetid", -3, kWrite | kDenyOom | kFast, one_key("RW update"), xsetid_command, "stream",
     "5.0.0",
     "key last-id entries_added<integer>=ENTRIESADDED? max_deleted_entry_id<string>=MAXDELETEDID?",
     "Set the last ID and the counters"},
    {"xtrim", -4, kWrite, one_key("RW delete"), xtrim_command, "stream", "5.0.0",
     "key trim{strategy(MAXLEN|MINID) operator(equal='='|approximately='~')? threshold "
     "count<integer>=LIMIT? condition(KEEPREF|DELREF|ACKED)?}",
     "Remove the oldest entries", "nondeterministic_output"},
};

}  // namespace

std::span<const Command> stream_commands() { return kStreamCommands; }

}  // namespace kvorum::server
