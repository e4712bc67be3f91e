// rename-command. A command gets the name that it has in the table as soon as it comes from a
// client or a script, so transactions, other nodes and the log know no other names. The names of
// the client's own node count, whichever node runs the command. Belongs to the loop.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "resp/parser.h"
#include "server/engine/options/command_names.h"

namespace kvorum::server {

class CommandLookup;
class Session;
struct Options;

// The names by which the session's client knows the commands.
[[nodiscard]] const CommandNames& command_names_of(const Options& options, const Session& session);

// Replaces the name of the command, and of one wrapped in ONCE, by its name in the table.
// `arguments` may then point into `copy`. Returns an error if the name is disabled, else empty.
[[nodiscard]] std::string use_table_names(const CommandNames& names, resp::Arguments& arguments,
                                          std::vector<std::string_view>& copy);
// The overload for a connection's input. Skips commands of other nodes, which use table names.
[[nodiscard]] std::string use_table_names(const CommandLookup& commands, const Options& options,
                                          const Session& session, resp::Arguments& arguments,
                                          std::vector<std::string_view>& copy);

}  // namespace kvorum::server
