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

// Gives the command, and one behind ONCE, their names in the table. `arguments` may then point into
// `copy`. Returns the error if a name has been taken away, else nothing.
[[nodiscard]] std::string use_table_names(const CommandNames& names, resp::Arguments& arguments,
                                          std::vector<std::string_view>& copy);
// The same for what arrives on a connection: what other nodes send has these names already.
[[nodiscard]] std::string use_table_names(const CommandLookup& commands, const Options& options,
                                          const Session& session, resp::Arguments& arguments,
                                          std::vector<std::string_view>& copy);

}  // namespace kvorum::server
