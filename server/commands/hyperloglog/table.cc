// The rows of the commands on HyperLogLogs; command.h says what each column is.
#include "server/commands/hyperloglog/handlers.h"
#include "server/engine/command/command.h"

namespace kvorum::server {
namespace {

using namespace command_flag;

constexpr Command kHyperloglogTable[] = {
    {"pfadd", -2, kWrite | kDenyOom | kFast | kSharable, one_key("RW insert"), pfadd_command,
     "hyperloglog", "2.8.9", "key element?*",
     "Add elements to a HyperLogLog, which estimates how many differ"},
    {"pfcount", -2, kReadOnly | kMayReplicate, keys_at(1, -1, 1, "RW access"), pfcount_command,
     "hyperloglog", "2.8.9", "key*",
     "About how many different elements were added, to one key or several"},
    {"pfdebug", 3, kWrite | kDenyOom | kAdmin, keys_at(2, 2, 1, "RW access"), pfdebug_command,
     "hyperloglog", "2.8.9", "subcommand key", "For tests: how a HyperLogLog is kept"},
    {"pfmerge", -2, kWrite | kDenyOom | kSharable, keys_at(1, -1, 1, "RW access insert;RO access"),
     pfmerge_command, "hyperloglog", "2.8.9", "destkey<key> sourcekey<key>*",
     "Add to a HyperLogLog what others have"},
    {"pfselftest", 1, Kind::kFixed | kAdmin, kNoKeys, pfselftest_command, "hyperloglog", "2.8.9",
     "", "For tests: whether HyperLogLogs estimate well"},
};

}  // namespace

std::span<const Command> hyperloglog_commands() { return kHyperloglogTable; }

}  // namespace kvorum::server
