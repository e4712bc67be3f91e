// The rows of the commands for scripts and functions; command.h says what each column is.
#include "server/commands/command_help.h"
#include "server/commands/scripting/handlers.h"
#include "server/engine/command/command.h"

namespace kvorum::server {

namespace {

using namespace command_flag;

constexpr uint64_t kRunsScript =
    kScript | kNoScript | kStale | kSkipMonitor | kNoMandatoryKeys | kMovableKeys;
constexpr uint64_t kRunsWritingScript = kRunsScript | kWrite | kMayReplicate;
constexpr uint64_t kShowsScripts = kNoScript | kOfScripts | kReadOnly | kKeyspaceWide;
constexpr uint64_t kChangesScripts = kNoScript | kOfScripts | kWrite;
constexpr uint64_t kChangesLibraries = kNoScript | kWrite | kKeyspaceWide;
constexpr KeyRange kKeysOfScript = counted_keys(2, "RW access update");
constexpr KeyRange kKeysOfReadingScript = counted_keys(2, "RO access");
constexpr std::string_view kAllShardsSucceed =
    "request_policy:all_shards response_policy:all_succeeded";
constexpr std::string_view kOneShardSucceeds =
    "request_policy:all_shards response_policy:one_succeeded";
constexpr std::string_view kAllNodesSucceed =
    "request_policy:all_nodes response_policy:all_succeeded";

constexpr Command kFunctionSubcommands[] = {
    {"function|delete", 3, kChangesLibraries, kNoKeys, function_delete_command, "scripting",
     "7.0.0", "library-name", "Remove a library with its functions", kAllShardsSucceed},
    {"function|dump", 2, kShowsScripts, kNoKeys, function_dump_command, "scripting", "7.0.0", "",
     "All libraries as bytes for FUNCTION RESTORE"},
    {"function|flush", -2, kChangesLibraries, kNoKeys, function_flush_command, "scripting", "7.0.0",
     "async(ASYNC|SYNC)?", "Remove all libraries", kAllShardsSucceed},
    help_row("function|help", "scripting", "7.0.0"),
    {"function|kill", 2, Kind::kNode | kNoScript | kAllowBusy, kNoKeys, function_kill_command,
     "scripting", "7.0.0", "", "End the function that keeps this node busy, and undo its changes",
     kOneShardSucceeds},
    {"function|list", -2, kShowsScripts, kNoKeys, function_list_command, "scripting", "7.0.0",
     "library-name-pattern<string>=LIBRARYNAME? WITHCODE?", "The libraries and their functions",
     "nondeterministic_output_order"},
    {"function|load", -3, kChangesLibraries | kDenyOom, kNoKeys, function_load_command, "scripting",
     "7.0.0", "REPLACE? function-code", "Store a library on all nodes", kAllShardsSucceed},
    {"function|restore", -3, kChangesLibraries | kDenyOom, kNoKeys, function_restore_command,
     "scripting", "7.0.0", "serialized-value policy(FLUSH|APPEND|REPLACE)?",
     "Store the libraries of a FUNCTION DUMP", kAllShardsSucceed},
    {"function|stats", 2, kShowsScripts | kAllowBusy, kNoKeys, function_stats_command, "scripting",
     "7.0.0", "", "Which function is running, and how many there are",
     "nondeterministic_output request_policy:all_shards response_policy:special"},
};

constexpr Command kScriptSubcommands[] = {
    {"script|debug", 3, Kind::kConnection | kNoScript, kNoKeys, script_debug_command, "scripting",
     "3.2.0", "mode(YES|SYNC|NO)", "Accepts only NO: there is no debugger"},
    {"script|exists", -3, kShowsScripts, kNoKeys, script_exists_command, "scripting", "2.6.0",
     "sha1*", "Which of these scripts this node has",
     "request_policy:all_shards response_policy:agg_logical_and"},
    {"script|flush", -2, kChangesScripts | kFlushesScripts, kNoKeys, script_flush_command,
     "scripting", "2.6.0", "async(ASYNC|SYNC)?", "Forget all scripts, on all nodes",
     kAllNodesSucceed},
    help_row("script|help", "scripting", "5.0.0"),
    {"script|kill", 2, Kind::kNode | kNoScript | kAllowBusy, kNoKeys, script_kill_command,
     "scripting", "2.6.0", "", "End the script that keeps this node busy, and undo its changes",
     kOneShardSucceeds},
    {"script|load", 3, kChangesScripts | kStale, kNoKeys, script_load_command, "scripting", "2.6.0",
     "script", "Store a script on all nodes, and answer its SHA-1", kAllNodesSucceed},
    {"script|show", 3, kShowsScripts | kStale, kNoKeys, script_show_command, "scripting", "8.0.0",
     "sha1", "The text of a script that this node has"},
};

constexpr Command kScriptingCommands[] = {
    {"eval", -3, kRunsWritingScript, kKeysOfScript, eval_command, "scripting", "2.6.0",
     "script numkeys<integer> key?* arg?*", "Run a Lua script as one transaction"},
    {"eval_ro", -3, kRunsScript | kReadOnly, kKeysOfReadingScript, eval_command, "scripting",
     "7.0.0", "script numkeys<integer> key?* arg?*", "EVAL of a script that only reads"},
    {"evalsha", -3, kRunsWritingScript | kScriptBySha, kKeysOfScript, evalsha_command, "scripting",
     "2.6.0", "sha1 numkeys<integer> key?* arg?*", "Run the script with this SHA-1"},
    {"evalsha_ro", -3, kRunsScript | kScriptBySha | kReadOnly, kKeysOfReadingScript,
     evalsha_command, "scripting", "7.0.0", "sha1 numkeys<integer> key?* arg?*",
     "EVALSHA of a script that only reads"},
    {"fcall", -3, kRunsWritingScript | kScriptByName, kKeysOfScript, fcall_command, "scripting",
     "7.0.0", "function numkeys<integer> key?* arg?*",
     "Run a function of a library as one transaction"},
    {"fcall_ro", -3, kRunsScript | kScriptByName | kReadOnly, kKeysOfReadingScript, fcall_command,
     "scripting", "7.0.0", "function numkeys<integer> key?* arg?*",
     "FCALL of a function that only reads"},
    container("function", "scripting", "7.0.0", "Libraries of Lua functions", kFunctionSubcommands),
    container("script", "scripting", "2.6.0", "The scripts that EVALSHA runs", kScriptSubcommands),
};

}  // namespace

std::span<const Command> scripting_commands() { return kScriptingCommands; }

}  // namespace kvorum::server
