// Chooses the gate of a reply: the condition, such as a commit, that must hold before the reply is
// sent (reply_gates.h). nullopt: the reply need not wait. Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "replication/membership.h"
#include "server/engine/command/refusal.h"
#include "server/engine/session/output_queue.h"
#include "storage/disk/types.h"

namespace kvorum::server {

class Node;
class Session;
struct ClusterStatus;
struct Command;

// The quorum set with CLIENT QUORUM, or else the cluster's default.
replication::WriteQuorum write_quorum_of(const ClusterStatus& cluster, const Session& session);
// How many more voters would have to be reachable for a write of this session. REQUIRES: it leads.
size_t missing_voters(Node& node, const Session& session);

// For a kKeyspaceWide command. Its reply waits for the whole log; with kOfScripts, only for changes
// of scripts and functions.
void depend_on_all_it_shows(Node& node, const Command& command);

// Also updates what the session has seen. `written`: the record that the reply acknowledges, if
// any. `recorded`: the command has just sealed a record of effects.
std::optional<Gate> choose_gate(Node& node, Session& session, const Command& command,
                                storage::Position written, bool recorded, int64_t begin_us);

// Adds the session's quorum of regions to the gate. REQUIRES: RegionStatus::active.
void wait_for_regions(Node& node, const Session& session, bool writing, storage::Position written,
                      std::optional<Gate>& gate);

// For a write that ends after a wait, with its committed record, if any. Also updates the session.
std::optional<Gate> late_write_gate(Node& node, Session& session,
                                    std::optional<storage::Position> record);

// The gate of an error reply: -NOPERM, -OOM and others may reveal uncommitted rights, limits or
// keys. -TRYAGAIN and -BUSY never wait. `command` is null for an unknown command.
std::optional<Gate> refusal_gate(Node& node, const Command* command, RefusalKind kind);

// Opens when all that the log has now is committed.
Gate last_record_gate(Node& node);
// Opens when the whole log is committed and this node is confirmed as leader. REQUIRES: it leads.
Gate confirmed_leader_gate(Node& node);

// The earliest log position that includes all data in the last command's reply.
storage::Position position_shown(Node& node);

}  // namespace kvorum::server
