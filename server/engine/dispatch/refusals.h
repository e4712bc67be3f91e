// Why a command must not run: one table of rules, of which the first that applies gives the error.
// Belongs to the loop.
#pragma once

#include <string_view>

#include "resp/parser.h"
#include "server/engine/command/command.h"
#include "server/engine/command/refusal.h"

namespace kvorum::server {

inline constexpr FixedRefusal kOutOfMemory = {
    RefusalKind::kOutOfMemory, "command not allowed when used memory > 'maxmemory'."};
inline constexpr FixedRefusal kNoMember = {
    RefusalKind::kNoMember, "This node is no member of the cluster any more: ask another one"};

// Sets `refusal` if the command must not run, and leaves it alone otherwise. Rights are checked
// before (rights.h).
void find_refusal(Node& node, const Session& session, const Command& command,
                  resp::Arguments arguments, Refusal& refusal);

// The error for a write of a script: a full disk or too few voters. Empty: it may write. Does not
// check maxmemory. REQUIRES: this node leads.
std::string_view write_refusal(Node& node, const Session& session);

inline constexpr std::string_view kLoadsSource =
    "LOADING The copy of the source is being loaded: see INFO replication";

}  // namespace kvorum::server
