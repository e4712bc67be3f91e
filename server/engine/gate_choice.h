// What the reply of the command that has just run has to wait for (reply_gates.h). nullopt: for
// nothing. Belongs to the loop.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "replication/membership.h"
#include "server/engine/session/output_queue.h"
#include "storage/disk/types.h"

namespace kvorum::server {

class Node;
class Session;
struct ClusterStatus;
struct Command;

// The session's own, or the cluster's.
replication::WriteQuorum write_quorum_of(const ClusterStatus& cluster, const Session& session);

// Also notes what the session has seen. `written`: the record that the command answers for, if any.
// `recorded`: it has just sealed a record of effects.
std::optional<Gate> choose_gate(Node& node, Session& session, const Command& command,
                                storage::Position written, bool recorded, int64_t begin_us);

// -NOPERM, -OOM and others may come from a right, a limit or keys that are not committed. A refusal
// that only says to ask again shows none of them. `command` is null if there is no such command.
std::optional<Gate> refusal_gate(Node& node, const Command* command, std::string_view error);

// Opens when all that the log has now is committed.
Gate last_record_gate(Node& node);

// The earliest position that has everything that the last command has shown.
storage::Position position_shown(Node& node);

}  // namespace kvorum::server
