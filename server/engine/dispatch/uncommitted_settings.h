// A leader puts new users and shared options in force before their record is committed, and that
// record may be lost. So replies that depend on them are gated, and commands whose effect no gate
// holds back (AUTH, SUBSCRIBE, CLIENT KILL) do not run before the commit. Belongs to the loop.
#pragma once

#include "server/engine/command/command.h"
#include "server/engine/interfaces/cluster_interface.h"

namespace kvorum::server {

[[nodiscard]] bool has_uncommitted_users(Node& node);
[[nodiscard]] bool has_uncommitted_options(Node& node);

// Whether the reply has to wait for the last record. Call it before the command runs.
[[nodiscard]] bool shows_uncommitted_settings(Node& node, const Session& session,
                                              const Command& command);

// Whether the command may run during a busy script, when nothing can wait for a commit. False if a
// new login, or the session's own, would depend on uncommitted users.
[[nodiscard]] bool admit_while_busy(Node& node, Session& session, const Command& command);

// Whether the command may run now. It is refused when it has waited for write-timeout-ms.
[[nodiscard]] Placement place_by_committed_settings(Node& node, Session& session,
                                                    const Command& command);

}  // namespace kvorum::server
