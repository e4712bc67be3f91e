// The rows of the commands on suggestions; command.h says what each column is. They work on plain
// keys and need no index, so they have the ACL category of search but a group of their own.
#include "server/commands/suggestions/handlers.h"
#include "server/engine/command/command.h"

namespace kvorum::server {
namespace {

using namespace command_flag;

constexpr Command kSuggestionTable[] = {
    {"ft.sugadd", -4, kWrite | kDenyOom, one_key("RW update"), ft_sugadd_command, "suggestion",
     "8.0.0", "key string score<double> INCR? payload=PAYLOAD?",
     "Add a suggestion to a dictionary, or change its weight", "", "search"},
    {"ft.sugdel", 3, kWrite, one_key("RW delete"), ft_sugdel_command, "suggestion", "8.0.0",
     "key string", "Remove a suggestion from a dictionary", "", "search"},
    {"ft.sugget", -3, kReadOnly, one_key("RO access"), ft_sugget_command, "suggestion", "8.0.0",
     "key prefix FUZZY? max<integer>=MAX? WITHSCORES? WITHPAYLOADS? TRIM?",
     "The best suggestions that begin with a prefix", "", "search"},
    {"ft.suglen", 2, kReadOnly, one_key("RO access"), ft_suglen_command, "suggestion", "8.0.0",
     "key", "How many suggestions a dictionary has", "", "search"},
};

}  // namespace

std::span<const Command> suggestion_commands() { return kSuggestionTable; }

}  // namespace kvorum::server
