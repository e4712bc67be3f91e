// Replays commands that another server has run: from an append-only file, or from a source (the
// Redis that REPLICAOF names). There are no ACL checks, and nothing blocks. Belongs to the loop.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "server/engine/command/command.h"

namespace kvorum::server {

// False for commands that manage the server or the connection rather than data.
[[nodiscard]] bool may_be_replayed(const Command& command);

// Redis 8 passes the writes of search on under internal names, such as _FT.ALIASUPDATE. Returns the
// command without that underscore. The result may point into `copy`.
[[nodiscard]] resp::Arguments with_public_name(resp::Arguments arguments,
                                               std::vector<std::string_view>& copy);

// True if the running command comes from a source. Limits for clients do not apply then. A source
// passes some commands on verbatim, though their result depends on its version or its memory. The
// handler must reproduce that result, or reply with an error, which stops the migration.
[[nodiscard]] bool replays_source(Node& node);
// The longest string that the running command may build.
[[nodiscard]] uint64_t longest_string(Node& node);

// Runs the command and adds its changes to the open record. Returns its error or empty, valid until
// the session's next command. Also check KeyAccess::refused() for an exceeded limit. REQUIRES:
// TurnClock::replays(); the session is inside a transaction.
[[nodiscard]] std::string_view run_replayed(Node& node, Session& session, const Command& command,
                                            resp::Arguments arguments);

// True if the running command comes from a source known to be older than this Redis version (70'200
// for 7.2.0). Valkey counts as Redis 7.2.4, from which it was forked.
[[nodiscard]] bool replays_source_before(Node& node, int version);
// The same for a name such as "Redis 7.0.15".
[[nodiscard]] bool is_server_before(std::string_view server, int version);
// True if the running command comes from Valkey, as a source or in a file.
[[nodiscard]] bool replays_valkey(Node& node);

}  // namespace kvorum::server
